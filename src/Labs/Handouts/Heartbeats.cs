using Reference.Labs;

// README.md has the task. Replace the answers below, and let "dotnet run" judge them.
public sealed class MyHeartbeats : IHeartbeats
{
    // How many ticks do the timers run? A message is up to delay ticks late, and a failure is noticed by the deadline.
    public Timers ChooseTimers(int delay, int deadline) => new(PingEvery: 1, CheckEvery: 1, FollowerTimeout: 1);

    // Does this message restart a follower's timeout?
    public bool RestartsTimeout(int sender, int leader, bool isPing) => false;

    // Does a leader go on after this check? Of the three counts, only that of the servers includes the leader.
    public bool StaysLeader(int heard, int connected, int servers) => true;
}
