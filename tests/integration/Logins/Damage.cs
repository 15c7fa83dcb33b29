namespace Reference.Integration.Logins;

/// <summary>Damages valid input at random, so that it gets deep into a parser before it is wrong.</summary>
internal static class Damage
{
    private static readonly byte[][] Pieces =
    [
        [0], [1], [0x7F, 0xFF, 0xFF, 0xFF], [0xFF, 0xFF, 0xFF, 0xFF], [0x80, 0, 0, 0], [0xFF, 0xFF, 0xFF, 0xFF, 0x07],
        [0x7F, 0xFF], [0xC3], [0xED, 0xA0, 0x80],
        .. """, = . ; " ' \ { } [ ${ /* // =2C =3 \u ,p= ,m=x 1e999 null""".Split(' ').Append("\n")
            .Select(System.Text.Encoding.UTF8.GetBytes),
    ];

    public static byte[] Of(byte[] bytes, Random random)
    {
        for (var left = random.Next(1, 4); left > 0; left--)
        {
            var at = random.Next(bytes.Length + 1);
            var (piece, end) = (Pieces[random.Next(Pieces.Length)], random.Next(at, bytes.Length + 1));
            bytes = random.Next(7) switch
            {
                0 => [.. bytes[..at], .. piece, .. bytes[at..]],
                1 or 2 => [.. bytes[..at], .. piece, .. bytes.Skip(at + piece.Length)],
                3 => [.. bytes[..at], (byte)random.Next(256), .. bytes.Skip(at + 1)],
                4 => [.. bytes[..at], .. bytes[end..]],
                5 => [.. bytes[..end], .. bytes[at..]],
                _ => [.. bytes[..at], .. Enumerable.Repeat(piece, random.Next(999)).SelectMany(p => p), .. bytes[at..]],
            };
        }
        return bytes;
    }
}
