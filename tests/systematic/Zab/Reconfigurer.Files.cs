using Reference.Checking;
using Reference.Worlds.Ensembles;
using Reference.Zab;
using Reference.Zab.Reconfig;

namespace Reference.Systematic.Zab;

/// <summary>Explores edits of the <c>server.N</c> lines with each rule broken. The world <c>edited-files</c> has the
/// correct rules.</summary>
public class EditedFilesTests
{
    [Fact, Trait("Tier", "Nightly"), Trait("Rule", "ZAB-LIVE-6")]
    public void Config_file_edits_replace_a_voter_in_any_restart_order_and_remove_two_despite_a_crash()
    {
        var result = Explore(new([1, 2, 3], [1, 2, 4]), new([1, 2, 3], [1]) { Surprises = 1 });

        Assert.Null(result.Violation?.Broken);
        Assert.True(result.Fixpoint);
        Assert.True(result.Reached[EditedFilesWorld.Goals[0]] > 0);
    }

    [Fact, Trait("Rule", "ZAB-RECONF-11"), Trait("Rule", "ZAB-INV-32")]
    public void Without_a_quorum_of_the_new_voters_outdated_config_files_would_undo_a_membership_change() =>
        Assert.Equal("ZAB-INV-32",
            BrokenBy(new([1, 2, 3], [1], (zab, settings) => new AsksOnly(newVoters: false, new(zab), settings))));

    [Fact, Trait("Rule", "ZAB-RECONF-11"), Trait("Rule", "ZAB-INV-32")]
    public void Without_a_quorum_of_the_old_voters_one_config_file_could_remove_the_other_servers() =>
        Assert.Equal("ZAB-INV-32",
            BrokenBy(new([1, 2, 3], [1], (zab, settings) => new AsksOnly(newVoters: true, new(zab), settings))));

    [Fact, Trait("Rule", "ZAB-VOTE-2"), Trait("Rule", "ZAB-INV-33")]
    public void If_a_quorum_of_empty_servers_could_vote_two_new_servers_would_replace_the_data() => Assert.Equal(
        "ZAB-INV-33", BrokenBy(new([1], [1, 2, 3], (zab, settings) => new(new FoundsByQuorum(zab), settings))));

    [Fact, Trait("Rule", "ZAB-RECONF-12"), Trait("Rule", "ZAB-LIVE-6")]
    public void An_ensemble_could_never_grow_if_servers_connected_only_to_current_voters() => Assert.Equal("ZAB-LIVE-6",
        BrokenBy(new([1], [1, 2, 3], (zab, settings) => new AdmitsOnlyVoters(new(zab), settings))));

    [Theory, Trait("Rule", "ZAB-RECONF-13")]
    [InlineData(7, false, false, true), InlineData(8, false, true, false)]
    [InlineData(7, true, false, false), InlineData(8, true, true, true)]
    public void A_sole_voter_stops_if_another_ensemble_has_a_majority_or_another_sole_voter_takes_precedence(
        ulong idOfThird, bool areAlone, bool prevail, bool stops)
    {
        NodeId? misplaced = prevail ? new(1) : null;
        var rules = new FileEdit([1], [1, 2, 3]).RulesOf(new(1), isEdited: true, isFounder: true);
        var report = new ZabChanged(Peer.Recover(Durable.New with { Founders = [new(1)] }), false, true)
        {
            Foreign = ImmutableSortedDictionary<NodeId, OtherEnsemble>.Empty
                .Add(new(2), new(7, areAlone, misplaced, "")).Add(new(3), new(idOfThird, areAlone, misplaced, "")),
        };

        Assert.Equal(stops, rules.Take(rules.Initial, report).Effects is [RefuseStart]);
    }

    [Theory, InlineData(false, false, false), InlineData(true, true, false), InlineData(true, false, true)]
    public void A_member_stops_for_a_standalone_server_only_if_it_serves_without_user_data(
        bool isServing, bool hasUserData, bool stops)
    {
        var rules = new FileEdit([1, 2, 3], [1, 2, 3]).RulesOf(new(1), isEdited: true, isFounder: true);
        var member = Peer.Recover(Durable.New with { Founders = [new(1), new(2), new(3)] });
        var report = new ZabChanged(member, isServing, true)
        {
            Foreign = ImmutableSortedDictionary<NodeId, OtherEnsemble>.Empty.Add(new(3), new(7, true, new(1), "")),
            HasUserData = hasUserData,
        };

        Assert.Equal(stops, rules.Take(rules.Initial, report).Effects is [RefuseStart]);
    }

    [Theory, Trait("Rule", "ZAB-RECONF-11"), InlineData(true), InlineData(false)]
    public void A_leader_changes_membership_only_if_every_connected_member_has_sent_its_config_file(bool hasSent)
    {
        var rules = new FileEdit([1, 2, 3], [2, 3]).RulesOf(new(3), isEdited: true, isFounder: true);
        var leader = Given.Established(Given.Server(3));
        var follower = leader.Leading!.Learners[0] with { HasVote = true, Stage = LearnerStage.Serving };
        leader = leader with
        {
            Durable = leader.Durable with { Founders = [new(1), new(2), new(3)] },
            Connected = [new(1), new(2)],
            Leading = leader.Leading with { Learners = [follower with { Id = new(1) }, follower with { Id = new(2) }] },
        };
        var files = leader.Connected.Add(new(3)).Where(id => hasSent || id.Value != 1)
            .ToImmutableSortedDictionary(id => id, _ => rules.Zab.Configured);

        var effects = rules.Take(rules.Initial, new ZabChanged(leader, false, true) { Files = files }).Effects;

        Assert.Equal(hasSent, effects.OfType<ProposeChange>().Any());
        Assert.Equal(!hasSent, effects.OfType<WarnOperator>().Any(e => e.Warning.Contains("server 1 runs an older")));
    }

    private static string? BrokenBy(FileEdit edit) => Explore(edit).Violation?.Broken.Invariant;

    private static Exploration Explore(params FileEdit[] edits) =>
        Explorer.Run(new WorldModel<EditedFilesWorld>(() => new(edits), 1), new(Workers: 1));

    /// <summary>Wants a majority only of the new voters, or only of the old ones.</summary>
    private sealed class AsksOnly(bool newVoters, Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override bool IsAgreedAmong(MemberConfig members, IEnumerable<NodeId> holders) =>
            members.Version == MemberConfig.OfFiles != newVoters || members.HasQuorum(holders);
    }

    private sealed class FoundsByQuorum(PeerSettings settings) : Peer(settings), IModelExempt
    {
        protected override bool IsNewEnsemble(NodeState s) =>
            HasQuorum(s.Ballots.Keys.Append(Self)) && !s.Ballots.Values.Any(ballot => ballot.HasAcceptedEpoch);
    }

    private sealed class AdmitsOnlyVoters(Peer zab, ReconfigSettings settings) : Reconfigurer(zab, settings)
    {
        protected override KeepLinks LinksOf(ReconfigState s, NodeState node, MemberConfig? asked) =>
            base.LinksOf(s, node, asked) with
            {
                Contacts = [],
                Dialed = Zab.MembersOf(node).Voters.Remove(Zab.Settings.Self),
            };
    }
}
