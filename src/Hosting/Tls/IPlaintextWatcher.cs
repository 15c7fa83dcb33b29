namespace Reference.Hosting.Tls;

/// <summary>An accepted connection that also wants to see what the server writes before that is encrypted. A test
/// cluster learns the ensemble's sessions in this way.</summary>
internal interface IPlaintextWatcher
{
    void OnWrite(ReadOnlySpan<byte> plaintext);
}
