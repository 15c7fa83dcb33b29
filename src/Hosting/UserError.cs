namespace Reference.Hosting;

/// <summary>Reports a mistake that the user can correct, such as a wrong setting. The process prints the message,
/// one line for each mistake, and ends with exit code 2.</summary>
public sealed class UserError(string message) : Exception(message);
