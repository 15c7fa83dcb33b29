using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;

namespace Reference.Checking.Serving;

/// <summary>Markup, made from an interpolated string. Whatever fills a hole is escaped unless it is markup itself, so
/// a user's text stays text.</summary>
[InterpolatedStringHandler]
internal sealed class Html(int literalLength, int formattedCount)
{
    private readonly StringBuilder _text = new(literalLength + formattedCount);

    public static Html None => new(0, 0);

    public static Html Of(Html markup) => markup;

    public static Html If(bool isShown, Html markup) => isShown ? markup : None;

    public void AppendLiteral(string markup) => _text.Append(markup);

    public void AppendFormatted(object? value) => _text.Append(value switch
    {
        Html markup => markup.ToString(),
        IEnumerable<Html> parts => string.Concat(parts),
        _ => WebUtility.HtmlEncode(Convert.ToString(value, CultureInfo.InvariantCulture)),
    });

    public override string ToString() => _text.ToString();
}
