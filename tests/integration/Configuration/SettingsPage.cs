using System.Text;
using Reference.Broker.Settings;
using Reference.Ensemble.Settings;
using Reference.Hosting;
using Reference.Integration.Clients;

namespace Reference.Integration.Configuration;

/// <summary>Writes the tables of <c>docs/reference/settings.md</c> from the servers' tables of keys. The text above
/// the marker is edited in the page itself.</summary>
public sealed class SettingsPage
{
    private const string Renew = "RENEW_SETTINGS=1 dotnet test tests/integration -c Release --filter SettingsPage";
    private const string Marker = "<!-- The rest of this page is generated. -->";
    private const int Width = 120;

    private readonly StringBuilder _page = new();

    [Fact]
    public void The_page_of_settings_is_current()
    {
        var path = Installed.InRepository("docs/reference/settings.md");
        var stored = File.ReadAllText(path).ReplaceLineEndings("\n");
        _page.Append(stored.Split(Marker)[0]).Append($"{Marker}\n<!-- Renew it with: {Renew} -->\n");
        AddTopics();
        AddServer("Broker", BrokerKeys.Table, DynamicSettings.IsDynamic);
        AddServer("Ensemble", ZooKeeperKeys.Table, _ => false);

        if (Environment.GetEnvironmentVariable("RENEW_SETTINGS") == "1") File.WriteAllText(path, stored = $"{_page}");

        Assert.True(stored == $"{_page}", $"docs/reference/settings.md is stale. Renew it with: {Renew}");
    }

    private void AddTopics()
    {
        var defaults = TopicSettings.Of(ObeyedKeys.Defaults);
        AddTable("## Topic settings", ["setting", "default", "broker key with the default", "meaning"],
            KnownTopicSetting.All.Select(s => new[]
            {
                Code(s.Name), Default(s.Of(defaults)), Code(s.BrokerName), s.Row.Treatment switch
                {
                    Treatment.Obeyed => s.Row.Note,
                    Treatment.Meaningless => $"**No effect**, because {s.Row.Note}.",
                    _ => $"**Refused** if it asks for {s.Row.Note}.",
                },
            }));
    }

    private void AddServer(string server, SettingTable table, Func<string, bool> isDynamic)
    {
        var rows = table.Rows.ToLookup(row => row.Treatment);
        AddTable($"## {server} keys that are obeyed", ["key", "default", "meaning"],
            rows[Treatment.Obeyed].Select(row =>
                new[] { Code(row.Name), Default(row.Default), row.Note + (isDynamic(row.Name) ? " Dynamic." : "") }));
        AddTable($"## {server} keys that stop the start", ["if the value asks for", "keys"],
            rows[Treatment.Protection].GroupBy(row => row.Note).Select(same => new[] { same.Key, Names(same) }));
        _page.Append($"\n## {server} keys without meaning\n\n");
        foreach (var same in rows[Treatment.Meaningless].GroupBy(row => row.Note))
            AddItem($"Because {same.Key}: {Names(same)}");
    }

    private void AddTable(string heading, string[] columns, IEnumerable<string[]> rows)
    {
        _page.Append($"\n{heading}\n\n| {string.Join(" | ", columns)} |\n");
        _page.Append($"|{string.Concat(columns.Select(_ => "---|"))}\n");
        foreach (var row in rows) _page.Append($"| {string.Join(" | ", row)} |\n");
    }

    private void AddItem(string text)
    {
        var line = "-";
        foreach (var word in text.Split(' '))
        {
            if (line.Length + word.Length >= Width)
            {
                _page.Append($"{line}\n");
                line = " ";
            }
            line += $" {word}";
        }
        _page.Append($"{line}\n");
    }

    private static string Names(IEnumerable<Setting> rows) => string.Join(", ", rows.Select(row => Code(row.Name)));

    private static string Code(string? text) => string.IsNullOrEmpty(text) ? "–" : $"`{text}`";

    private static string Default(string? value) => value switch
    {
        "9223372036854775807" or "2147483647" => "no limit",
        ListenerReader.DefaultMap => "each protocol under its own name",
        _ => Code(value),
    };
}
