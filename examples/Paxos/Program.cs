using Examples;

new Paxos().Explore(Console.Out);
new StubbornPaxos().Explore(Console.Out);
