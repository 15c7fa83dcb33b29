namespace Reference.Hosting.Jaas;

/// <summary>A login module with its options, such as <c>….PlainLoginModule required user_alice="secret";</c>. The
/// module's name only says which mechanism the options are for: no code is ever loaded.</summary>
/// <param name="source">Where the entry stands, for messages: a file with its line, or a key.</param>
/// <param name="module">The name of the Java class.</param>
/// <param name="options">The options, whose values are secrets.</param>
internal sealed class JaasEntry(string source, string module, ImmutableSortedDictionary<string, string> options)
{
    private const string UserPrefix = "user_";

    public string Source => source;

    public ImmutableSortedDictionary<string, string> Options => options;

    /// <summary>The passwords of the options <c>user_NAME</c>, by name.</summary>
    public ImmutableSortedDictionary<string, string> Users => options
        .Where(option => option.Key.StartsWith(UserPrefix, StringComparison.Ordinal))
        .ToImmutableSortedDictionary(o => o.Key[UserPrefix.Length..], o => o.Value, StringComparer.Ordinal);

    /// <summary>The class without its package, such as <c>PlainLoginModule</c>.</summary>
    public string ShortName => module[(module.LastIndexOf('.') + 1)..];

    /// <summary>Reads the value of a setting such as <c>sasl.jaas.config</c>, which has exactly one entry.</summary>
    /// <exception cref="UserError">The text is malformed. The message shows nothing of it.</exception>
    public static JaasEntry Parse(string text, string source)
    {
        var syntax = new JaasSyntax(text, _ => source);
        var entry = syntax.Entry(value => value);
        return syntax.IsAtEnd() ? entry : throw syntax.Expected("the end, because the value takes one login module");
    }

    /// <exception cref="UserError">The option is missing or empty.</exception>
    public string Required(string option) => options.GetValueOrDefault(option) is { Length: > 0 } value
        ? value
        : throw new UserError($"{source}: the login module lacks the option {option}: add {option}=\"…\"");

    public override string ToString() => $"the login module of {source}";
}
