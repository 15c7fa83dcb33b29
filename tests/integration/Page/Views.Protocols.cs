using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Examples.Consensus;
using Microsoft.Playwright;
using Reference.Checking.Messaging;
using Reference.Integration.Clients;
using Reference.Integration.Operating;

namespace Reference.Integration.Page;

/// <summary>The view of a user's protocol.</summary>
public sealed partial class Views
{
    private const string Markup = "<img src=x>\"&";

    [InstalledFact(Installed.Chromium), Trait("Tier", "Full")]
    public Task A_user_follows_the_bug_in_Raft_and_tries_another_branch() => Showing(new HastyRaft(), async site =>
    {
        await using var tab = await browser.OpenAsync(site, isPhone: true);
        await tab.Page.TapAsync("text=Follow the counterexample");
        await tab.Press("ArrowRight");
        await tab.Shows(".changes", "Role Follower → Candidate");
        await tab.Shows(".changed", "Candidate");
        await tab.Press("End");
        await tab.Shows(".kick", "Broken in step 12 · LINEARIZABLE");
        await tab.Shows("h1", "The client gets an impossible result.");
        await tab.Shows(".RuleIgnored[style*='--at:3']", "breaks LINEARIZABLE");
        await tab.Press("ArrowLeft");
        await tab.ShowsStep(11);
        await AssertAccessible(tab);

        await tab.Page.TapAsync(".event:has(.taken) >> text=lose");
        await tab.Shows("h1", "Nothing goes wrong");
        await tab.Page.GoBackAsync();
        await tab.Shows(".kick", "Breaks in step 12");
    });

    [InstalledFact(Installed.Chromium), Trait("Tier", "Full")]
    public Task An_exception_shows_its_stack_and_its_message_as_text() => Showing(new Throwing(), async site =>
    {
        await using var tab = await browser.OpenAsync(site);
        await tab.Press("1");
        await tab.Shows(".facts", $"receives {Markup} from node 1");
        await tab.Shows(".facts", "Throwing.Receive(");
        await Assertions.Expect(tab.Page.Locator("img")).ToHaveCountAsync(0);
    });

    [Theory, Trait("Tier", "Full")]
    [InlineData("GET", "?run=9.9&step=7", "localhost", 200, "Step 1 of this address isn't possible")]
    [InlineData("GET", "?run=<b>", "localhost", 400, "&lt;b&gt;")]
    [InlineData("GET", "nowhere.css", "localhost", 404, "no such page")]
    [InlineData("POST", "", "localhost", 405, "use GET")]
    [InlineData("GET", "", "example.com", 403, "127.0.0.1")]
    public Task A_protocol_explains_a_wrong_request(string method, string path, string host, int status, string text) =>
        Showing(new Throwing(), async site =>
        {
            using var request = new HttpRequestMessage(new(method), site + path) { Headers = { Host = host } };
            using var response = await Operator.Http.SendAsync(request);
            Assert.Equal(status, (int)response.StatusCode);
            Assert.Contains(text, await response.Content.ReadAsStringAsync());
        });

    [Fact, Trait("Tier", "Full")]
    public void A_protocol_is_not_shown_on_a_port_that_is_taken() => Assert.Contains("choose another",
        Assert.Throws<IOException>(() => new Throwing().Show(null, new Uri(browser.Url).Port, null, new(true)))
            .Message);

    private static async Task Showing<TState, TMessage>(Protocol<TState, TMessage> protocol, Func<string, Task> visit)
        where TState : notnull where TMessage : notnull
    {
        var pipe = new Pipe();
        using var stop = new CancellationTokenSource();
        using var printed = new StreamReader(pipe.Reader.AsStream());
        var showing = Task.Run(() =>
        {
            using var output = new StreamWriter(pipe.Writer.AsStream());
            protocol.Show(output, stop: stop.Token);
        });
        try
        {
            await visit(Regex.Match(await printed.ReadLineAsync() ?? "", @"http://127\.0\.0\.1:\d+/").Value);
        }
        finally
        {
            await stop.CancelAsync();
            await showing;
        }
    }

    private sealed class Throwing() : Protocol<string, string>(nodes: 2)
    {
        public override IReadOnlyList<Invariant<IReadOnlyList<string>>> Invariants => [new(Markup, Markup, _ => true)];

        public override Step<string, Send> Start(int node) => new(Markup, node == 1 ? [new(2, Markup)] : []);

        public override Step<string, Send> Receive(int node, string state, int from, string message) =>
            throw new FormatException(message);
    }
}
