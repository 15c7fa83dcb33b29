using Reference.Checking;
using Reference.Worlds.Groups;

namespace Reference.Systematic.Worlds;

public class GroupWorldTests
{
    [Fact]
    public void A_newcomer_that_waits_for_its_id_keeps_its_session_while_it_runs()
    {
        var world = new GroupWorld(GroupWorlds.Group(members: 2)).After(Of("poll", 0))!.After(Of("poll", 1))!;
        var expiry = Of("session due", 2) with { Other = 1, Detail = 1 };

        Assert.Null(world.After(expiry));
        Assert.NotNull(world.After(Of("!crash", 1))!.After(expiry));
    }

    private static Move Of(string kind, int owner) => new(GroupWorld.Kinds.ToList().IndexOf(kind), owner);
}
