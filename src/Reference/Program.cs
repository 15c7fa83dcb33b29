if (args is ["ensemble", ..]) Reference.Hosting.ShortPauses.Restart();
if (args is ["ensemble" or "broker", ..]) Reference.Hosting.PrecompiledCode.Load();
return await Reference.Commands.Root.RunAsync(args);
