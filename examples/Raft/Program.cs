using Examples.Consensus;
using Reference.Checking.Tools;

return CheckingProgram.Run(args is [] ? ["explore", "raft"] : args,
    new Raft().ToWorld("raft"), new HastyRaft().ToWorld("hasty") with { HasBug = true });
