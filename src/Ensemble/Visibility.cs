using System.Runtime.CompilerServices;

// The test cluster lists the keys of zoo.cfg when a test names a wrong one.
[assembly: InternalsVisibleTo("Reference.Testing")]
// The simulator observes the steps of the servers.
[assembly: InternalsVisibleTo("Reference.Deterministic")]
// The program imports the folders of Apache ZooKeeper.
[assembly: InternalsVisibleTo("Reference")]
// A node with the role controller runs an ensemble server.
[assembly: InternalsVisibleTo("Reference.Broker")]
