args = Reference.Commands.ToolNames.WithOwnName(args);
if (args is ["ensemble", ..]) Reference.Hosting.ShortPauses.Restart();
if (args is ["ensemble" or "broker" or "container", ..]) Reference.Hosting.PrecompiledCode.Load();
// The code pages of Windows' consoles lack the arrows of our drawings.
if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected) Console.OutputEncoding = System.Text.Encoding.UTF8;
else if (OperatingSystem.IsWindows())
    Console.SetOut(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
return await Reference.Commands.Root.RunAsync(args);
