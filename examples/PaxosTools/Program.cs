using Examples;
using Reference.Checking.Tools;
using Reference.Checking.Tools.Coyote;

var paxos = new Paxos().ToWorld("paxos");
var stubborn = new StubbornPaxos().ToWorld("stubborn") with { HasBug = true };
if (args is not ["coyote"]) return CheckingProgram.Run(args, paxos, stubborn);

var report = stubborn.Make(true).ExploreUnderCoyote(schedules: 10_000, seed: 1);
Console.WriteLine($"bugs found: {report.NumOfFoundBugs}");
return report.NumOfFoundBugs > 0 ? 1 : 0;
