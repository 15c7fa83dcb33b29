using System.CommandLine;
using Reference.Clients.Kafka;
using Reference.Hosting;
using Reference.Wire.Protocol;

namespace Reference.Commands;

/// <summary>The command <c>groups</c> administers consumer groups. Its options are those of Kafka's tool
/// <c>kafka-consumer-groups</c>.</summary>
public sealed class GroupsCommand
{
    private readonly Option<string> _bootstrap = ClientCommands.BootstrapOption();
    private readonly Option<bool> _list = new("--list") { Description = "List all groups." };
    private readonly Option<bool> _describe =
        new("--describe") { Description = "Show offsets and lag. Without --group, show all groups." };
    private readonly Option<bool> _delete = new("--delete") { Description = "Delete groups and their offsets." };
    private readonly Option<bool> _reset =
        new("--reset-offsets") { Description = "Change the committed offsets of groups that have no members." };
    private readonly Option<string[]> _group =
        new("--group") { Description = "The name of a group. You can repeat this option." };
    private readonly Option<bool> _allGroups = new("--all-groups") { Description = "Use all groups." };
    private readonly Option<bool> _offsets =
        new("--offsets") { Description = "With --describe: show offsets and lag. This is the default." };
    private readonly Option<bool> _members = new("--members") { Description = "With --describe: show the members." };
    private readonly Option<bool> _verbose =
        new("--verbose") { Description = "With --members: show each member's partitions." };
    private readonly Option<bool> _state =
        new("--state") { Description = "With --describe or --list: show each group's state and coordinator." };
    private readonly Option<int> _timeout = new("--timeout")
    {
        Description = "How many milliseconds to retry a request.",
        DefaultValueFactory = _ => 10_000,
        CustomParser = argument => NumberRange.Read(argument, "--timeout", 1, int.MaxValue),
    };
    private readonly OffsetReset _offsetReset = new();

    public static Command Make() => new GroupsCommand().Build();

    private Command Build()
    {
        var command = new Command("groups", "List, describe and delete consumer groups, or reset their offsets. "
            + "Example: groups --describe --group billing")
        {
            _bootstrap, _list, _describe, _delete, _reset, _group, _allGroups, _offsets, _members, _verbose, _state,
            _timeout,
        };
        foreach (var option in _offsetReset.Options) command.Add(option);
        command.SetAction((parsed, _) =>
            ClientCommands.WithCluster(parsed.GetValue(_bootstrap)!, cluster => RunAsync(parsed, cluster)));
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, ClusterClient cluster)
    {
        var action = parsed.OneOf(_list, _describe, _delete, _reset);
        if (action == _delete || action == _reset) parsed.OneOf(_group, _allGroups);
        if (action != _reset && _offsetReset.Options.FirstOrDefault(parsed.Has) is { } stray)
            throw new UserError($"{stray.Name} works only with --reset-offsets");
        if (action == _list && parsed.Has(_group)) throw new UserError("--list shows all groups: leave out --group");
        Option[] views = [_offsets, _members, _state];
        var view = views.Any(parsed.Has) ? parsed.OneOf(views) : _offsets;

        // A wrong address is reported at once, without retries.
        await cluster.RefreshAsync([]);
        var admin = new AdminClient(cluster, parsed.GetValue(_timeout));
        string[] names = parsed.Has(_group) ? [.. parsed.GetValue(_group)!.Distinct()] : await admin.ListGroupsAsync();
        if (action == _delete) return await Delete(admin, names);
        if (action == _reset) return await _offsetReset.RunAsync(parsed, admin, names);
        if (action == _list && view != _state)
        {
            foreach (var name in names) Screen.Line(name);
            return 0;
        }

        var reports = await GroupReport.ReadAsync(cluster, names, parsed.GetValue(_timeout));
        if (names.Length == 0) Screen.Error("the cluster has no consumer groups");
        foreach (var report in reports)
            if (report.Remark is { } remark) Screen.Error(remark);
        if (reports.Any(r => r.IsKnown)) Describe(reports.Where(r => r.IsKnown), view, parsed.Has(_verbose));
        return reports.All(r => r.IsKnown) ? 0 : 1;
    }

    private void Describe(IEnumerable<GroupReport> groups, Option view, bool verbose)
    {
        if (view == _state)
            Screen.Columns(GroupReport.StateHeadings, [.. groups.Select(g => g.StateRow())]);
        else if (view == _offsets)
            Screen.Columns(GroupReport.OffsetHeadings, [.. groups.SelectMany(g => g.OffsetRows())]);
        else
        {
            var shown = verbose ? .. : ..^1;
            Screen.Columns(GroupReport.MemberHeadings[shown],
                [.. groups.SelectMany(g => g.MemberRows()).Select(row => row[shown])]);
        }
    }

    private static async Task<int> Delete(AdminClient admin, string[] names)
    {
        var failed = false;
        foreach (var name in names)
        {
            try
            {
                await admin.DeleteGroupAsync(name);
                Screen.Line($"deleted group {name}");
            }
            catch (KafkaException e) when (e.Error is ErrorCode.NonEmptyGroup or ErrorCode.GroupIdNotFound)
            {
                failed = true;
                Screen.Error(
                    e.Error == ErrorCode.NonEmptyGroup ? GroupReport.InUseText(name) : GroupReport.NotFoundText(name));
            }
        }
        return failed ? 1 : 0;
    }
}
