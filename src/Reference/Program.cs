if (args is ["ensemble", ..]) Reference.Hosting.ShortPauses.Restart();
// The code pages of Windows' consoles lack the arrows of our drawings.
if (OperatingSystem.IsWindows() && !Console.IsOutputRedirected) Console.OutputEncoding = System.Text.Encoding.UTF8;
return await Reference.Commands.Root.RunAsync(args);
