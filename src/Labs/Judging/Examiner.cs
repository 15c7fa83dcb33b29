using System.Collections;

namespace Reference.Labs.Judging;

/// <summary>The only caller of a solution. It remembers each answer, so a search is repeatable whatever the solution
/// does, and a line that the solution prints doesn't appear a million times.</summary>
internal sealed class Examiner
{
    private readonly Dictionary<string, (object? Answer, Func<object?> Call)> _known = [];
    private volatile string? _open;
    private List<(int Node, string Line)>? _minutes;

    /// <summary>The question on which the solution works. Any thread may read it.</summary>
    public string? OpenQuestion => _open;

    /// <summary>Returns a line for each distinct answer that some work asks for.</summary>
    public List<(int Node, string Line)> AnswersIn(Action work)
    {
        (var outer, _minutes) = (_minutes, []);
        try
        {
            work();
            return [.. _minutes.Distinct()];
        }
        finally
        {
            _minutes = outer;
        }
    }

    /// <param name="question">The call as text, with all its arguments.</param>
    public T Ask<T>(int node, string question, Func<T> call)
    {
        if (!_known.TryGetValue(question, out var known)) known = Learn(question, call);
        _minutes?.Add((node, $"{question} = {Text(known.Answer)}"));
        return (T)known.Answer!;
    }

    public void AskAllAgain()
    {
        foreach (var (question, (answer, call)) in _known.Reverse().Concat(_known))
            if (Text(Call(question, call)) is var second && second != Text(answer))
                throw new Disqualified(Outcome.Impure, $"{question} returned {Text(answer)}, and later {second}. "
                    + "An answer may depend only on the arguments, so keep nothing in fields.");
    }

    public static string Text(object? value) => value switch
    {
        null => "null",
        bool truth => truth ? "true" : "false",
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>())}]",
        _ => $"{value}",
    };

    private (object?, Func<object?>) Learn<T>(string question, Func<T> call) =>
        _known[question] = (Call(question, call), () => call());

    private T Call<T>(string question, Func<T> call)
    {
        _open = question;
        try
        {
            return call();
        }
        catch (Exception e)
        {
            var frames = (e.StackTrace ?? "").Split(Environment.NewLine).Where(at => !at.Contains(" Reference.Labs."));
            throw new Disqualified(Outcome.Exception,
                string.Join('\n', frames.Prepend($"{question} threw {e.GetType().Name}: {e.Message}")));
        }
        finally
        {
            _open = null;
        }
    }
}

/// <summary>Asks for one server, in whose column a drawing shows the answer.</summary>
internal sealed class Asker(Examiner examiner, int node)
{
    public T Ask<T>(string question, Func<T> call) => examiner.Ask(node, question, call);

    public IEnumerable<string> AnswersIn(Action work) => examiner.AnswersIn(work).Select(answer => answer.Line);

    /// <summary>Refuses an answer that no core could act on.</summary>
    public T Ask<T>(string question, Func<T> call, Predicate<T> isValid, string demand) =>
        Ask(question, call) is var answer && isValid(answer) ? answer
            : throw new Disqualified(Outcome.Invalid, $"{question} returned {Examiner.Text(answer)}, but {demand}.");
}

/// <summary>Ends the judging. It is a cancellation, because the worlds take any other exception for a core's.</summary>
internal sealed class Disqualified(Outcome outcome, string reason) : OperationCanceledException(reason)
{
    public Outcome Outcome => outcome;
}
