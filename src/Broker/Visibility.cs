using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Reference")]
