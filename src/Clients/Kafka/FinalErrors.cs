using Reference.Hosting.Tls;
using Reference.Wire.Protocol;

namespace Reference.Clients.Kafka;

/// <summary>Recognises the failures that only an operator can mend. A client reports them at once, because a retry
/// would hide the cause.</summary>
internal static class FinalErrors
{
    /// <summary>Returns whether a login or a certificate was refused, or the broker lacks a request.</summary>
    public static bool IsFinal(this IOException failure) => Causes(failure)
        .Any(cause => cause is LoginRefusedException or TlsException { IsVerdict: true } or NoCommonVersionException);

    public static bool IsMissingRight(this ErrorCode error) => error is ErrorCode.TopicAuthorizationFailed
        or ErrorCode.GroupAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
        or ErrorCode.TransactionalIdAuthorizationFailed;

    /// <exception cref="KafkaException">The error says that the client lacks a right.</exception>
    public static void ThrowIfMissingRight(this ErrorCode error, string what)
    {
        if (error.IsMissingRight()) throw new KafkaException(error, what);
    }

    /// <summary>Returns the cause of a failure if it says more than that a broker doesn't respond.</summary>
    public static Exception? RefusalIn(IOException failure) => Causes(failure)
        .FirstOrDefault(cause => cause is LoginRefusedException or TlsException or NoCommonVersionException);

    private static IEnumerable<Exception> Causes(Exception failure)
    {
        for (var cause = failure; cause is not null; cause = cause.InnerException) yield return cause;
    }
}
