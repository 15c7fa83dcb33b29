using System.Runtime.CompilerServices;

// The test cluster lists the keys of zoo.cfg when a test names a wrong one.
[assembly: InternalsVisibleTo("Reference.Testing")]
