using System.Threading.Channels;

namespace Reference.Coyote.Replacements;

[Replaces(typeof(Channel))]
internal static class Channels
{
    public static Channel<T> CreateBounded<T>(int capacity) => Wrap(Channel.CreateBounded<T>(capacity));

    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options) => Wrap(Channel.CreateBounded<T>(options));

    public static Channel<T> CreateBounded<T>(BoundedChannelOptions options, Action<T>? itemDropped) =>
        Wrap(Channel.CreateBounded(options, itemDropped));

    public static Channel<T> CreateUnbounded<T>() => Wrap(Channel.CreateUnbounded<T>());

    public static Channel<T> CreateUnbounded<T>(UnboundedChannelOptions options) =>
        Wrap(Channel.CreateUnbounded<T>(options));

    public static Channel<T> CreateUnboundedPrioritized<T>() => Wrap(Channel.CreateUnboundedPrioritized<T>());

    public static Channel<T> CreateUnboundedPrioritized<T>(UnboundedPrioritizedChannelOptions<T> options) =>
        Wrap(Channel.CreateUnboundedPrioritized(options));

    private static Channel<T> Wrap<T>(Channel<T> real) => Control.IsOn ? new ControlledChannel<T>(real) : real;
}
