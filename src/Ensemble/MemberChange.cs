using System.Text;
using Reference.Coordination;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Ensemble;

/// <summary>Translates a client's <c>reconfig</c> request into an input of <see cref="Reconfigurer"/>, and the
/// decision into the operation that all servers apply.</summary>
internal static class MemberChange
{
    public static ReconfigRequested InputOf(
        ReconfigRequest request, NodeState leader, Func<ServerLine, bool> lacksCertificate)
    {
        try
        {
            ImmutableArray<ServerLine> joining = [.. ItemsOf(request.Joining).Select(ServerLines.Of)];
            ImmutableArray<ServerLine>? all = ItemsOf(request.Members) is [_, ..] items
                ? [.. items.Where(IsLine).Select(ServerLines.Of)]
                : null;
            return new(leader, joining, [.. ItemsOf(request.Leaving).Select(IdOf)], all, request.FromVersion)
            {
                Uncertified = [.. (all ?? joining).Where(lacksCertificate)],
            };
        }
        catch (UserError e)
        {
            return new(leader, [], [], null, request.FromVersion) { SyntaxError = e.Message.ReplaceLineEndings("; ") };
        }
    }

    public static Operation OperationOf(ProposeChange change) =>
        new SetData(Paths.Config, Blob.Wrap(Encoding.UTF8.GetBytes(change.Text)), Reconfigure.ZnodeVersion);

    public static Operation OperationOf(RefuseChange refusal) => new Fail(refusal.Objection switch
    {
        Objection.BadArguments => ErrorCode.BadArguments,
        Objection.FixedMember => ErrorCode.Unimplemented,
        Objection.InProgress => ErrorCode.ReconfigInProgress,
        Objection.OtherVersion => ErrorCode.BadVersion,
        _ => ErrorCode.NewConfigNoQuorum,
    }, -1);

    private static string[] ItemsOf(string list) =>
        list.Split([',', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is var items
        && items.Length <= ServerLine.MaxMembers + 1 ? items : throw new UserError(ServerLine.TooMany);

    private static bool IsLine(string item) => !item.StartsWith("version=", StringComparison.Ordinal);

    private static long IdOf(string text) =>
        ServerLines.IdIn(text) ?? throw new UserError($"'{Properties.Shown(text)}' isn't a server's id");
}
