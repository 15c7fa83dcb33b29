namespace Reference.Systematic.Architecture;

public class LineLength
{
    private const int MaxLength = 120;

    [Theory, InlineData("src"), InlineData("tests"), InlineData("bench"), InlineData("eng"), InlineData("examples")]
    public void No_line_of_code_is_longer_than_120_columns(string folder)
    {
        var root = RuleIndex.Root();
        var files = Structure.Sources(root, folder)
            .Where(file => !file.Contains("node_modules", StringComparison.Ordinal));
        Assert.Equal([], files.SelectMany(file => TooLong(File.ReadAllLines(file))
            .Select(line => $"{Path.GetRelativePath(root, file)}({line})")));
    }

    [Fact]
    public void A_long_line_is_reported_unless_it_is_text_in_a_raw_string()
    {
        var text = new string('x', MaxLength + 1);
        Assert.Equal([1, 5], TooLong([text, "var page = \"\"\"", text, "    \"\"\";", text]));
    }

    /// <summary>Returns the numbers of the lines that are too long. Lines inside a raw string don't count, because they
    /// can't be broken.</summary>
    private static IEnumerable<int> TooLong(string[] lines)
    {
        var inRawString = false;
        for (var number = 1; number <= lines.Length; number++)
        {
            var line = lines[number - 1];
            var (wasInRawString, marks) = (inRawString, line.Split("\"\"\"").Length - 1);
            if (marks % 2 == 1) inRawString = !inRawString;
            if (line.Length > MaxLength && !(wasInRawString && inRawString)) yield return number;
        }
    }
}
