using System.Globalization;
using System.Text;

namespace Reference.Planning;

public static class SampleRecords
{
    /// <summary>Returns records that look like the lines of a web server's log. Compression with zstd reduces such
    /// records to a tenth of their size.</summary>
    public static byte[][] Of(int bytes)
    {
        var random = new Random(1);
        var values = new byte[Math.Clamp(10_000_000 / bytes, 1, 1000)][];
        for (var i = 0; i < values.Length; i++)
        {
            var line = new StringBuilder();
            while (line.Length < bytes)
            {
                var (user, page, ms) = (random.Next(100_000), random.Next(5000), random.Next(1000));
                line.Append(CultureInfo.InvariantCulture,
                    $"{{\"user\":{user},\"page\":\"/products/{page}\",\"ms\":{ms}}}");
            }
            values[i] = Encoding.ASCII.GetBytes(line.ToString(0, bytes));
        }
        return values;
    }
}
