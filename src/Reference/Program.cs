if (args is ["ensemble", ..]) Reference.Hosting.ShortPauses.Restart();
return await Reference.Commands.Root.RunAsync(args);
