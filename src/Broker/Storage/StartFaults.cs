using System.Runtime.ExceptionServices;
using Reference.Hosting;

namespace Reference.Broker.Storage;

/// <summary>Gathers what stops a start, so that an operator hears of all bad files at once.</summary>
internal sealed class StartFaults
{
    private readonly List<UserError> _refusals = [];
    private readonly List<CorruptFileException> _damage = [];

    public bool HasAny => _refusals.Count + _damage.Count > 0;

    public void Try(Action check)
    {
        try
        {
            check();
        }
        catch (UserError refusal)
        {
            _refusals.Add(refusal);
        }
        catch (CorruptFileException damage)
        {
            _damage.Add(damage);
        }
    }

    /// <summary>Throws the faults that have been gathered, with one line for each.</summary>
    [Rule("LOG-DIR-8")]
    public void ThrowIfAny()
    {
        string[] refusals = [.. _refusals.Select(refusal => refusal.Message)];
        if (_damage is [var first, .. var others])
        {
            first.Further = [.. others.Select(other => other.Message), .. refusals];
            ExceptionDispatchInfo.Throw(first);
        }
        if (refusals.Length > 0) throw new UserError(string.Join('\n', refusals));
    }
}
