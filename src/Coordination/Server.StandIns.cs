using System.Buffers.Binary;
using System.Runtime.CompilerServices;

[assembly: InternalsVisibleTo("Reference.Wire")]

namespace Reference.Coordination;

/// <summary>This part lets a trace record a client's connection without the password of its session.</summary>
public partial class Server
{
    /// <summary>Returns an input on which a server decides the same, if all passwords that it knows were replaced
    /// too.</summary>
    /// <param name="i">The input, whose random numbers are the password of a new session.</param>
    /// <param name="standInFor">Returns 16 other bytes for each password.</param>
    internal static ConnectRequested WithStandIns(ConnectRequested i, Func<Blob, Blob> standInFor)
    {
        var password = standInFor(i.Password);
        var random = standInFor(PasswordOf(i.RandomA, i.RandomB)).Span;
        var (server, id) = (i.Session.Value & -1L << IdBits, i.Session.Value & (1L << IdBits) - 1);
        return i with
        {
            Session = id == LocalIdOf(i.Password) ? new(server | LocalIdOf(password)) : i.Session,
            Password = password,
            RandomA = BinaryPrimitives.ReadUInt64BigEndian(random),
            RandomB = BinaryPrimitives.ReadUInt64BigEndian(random[sizeof(ulong)..]),
            SessionBits = SessionBitsOf(i),
        };
    }
}

public sealed partial record ConnectRequested
{
    /// <summary>The id of a new session, without its first byte. If it is 0, the id follows from the random
    /// numbers.</summary>
    public ulong SessionBits { get; init; }
}
