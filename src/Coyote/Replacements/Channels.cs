using System.Threading.Channels;
using Reference.Coyote.Runs;
using Reference.Coyote.Steps;

namespace Reference.Coyote.Replacements;

[Replaces(typeof(Channel))]
internal static class Channels
{
    public static Channel<T> CreateBounded<T>(int capacity) => Wrap(Channel.CreateBounded<T>(capacity));

    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options) =>
        Wrap(Channel.CreateBounded<T>(options), options);

    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options, Action<T>? itemDropped) =>
        Wrap(Channel.CreateBounded(options, Announced(itemDropped)), options);

    public static Channel<T> CreateUnbounded<T>() => Wrap(Channel.CreateUnbounded<T>(), readsWithoutLock: true);

    public static Channel<T> CreateUnbounded<T>(UnboundedChannelOptions options) =>
        Wrap(Channel.CreateUnbounded<T>(options), options, readsWithoutLock: true);

    public static Channel<T> CreateUnboundedPrioritized<T>() => Wrap(Channel.CreateUnboundedPrioritized<T>());

    public static Channel<T> CreateUnboundedPrioritized<T>(UnboundedPrioritizedChannelOptions<T> options) =>
        Wrap(Channel.CreateUnboundedPrioritized(options), options);

    /// <summary>A callback such as <c>queue.Enqueue</c> tells an exhaustive search nothing by itself.</summary>
    private static Action<T>? Announced<T>(Action<T>? callback) => callback is null || ExploredThread.Current is null
        ? callback
        : item =>
        {
            ExploredThread.Touches(Location.Library, Use.Write);
            callback(item);
        };

    private static ControlledChannel<T> Wrap<T>(
        Channel<T> real, ChannelOptions? options = null, bool readsWithoutLock = false) => new(real)
        {
            ResumesInline = options is { AllowSynchronousContinuations: true },
            ReadsWithoutLock = readsWithoutLock,
        };
}
