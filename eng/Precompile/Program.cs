using System.Runtime.InteropServices;
using Reference.Precompile;

switch (args)
{
    case ["compile", var work, var tools, var platforms, var own, var pack]:
        var profile = await Rehearsal.RunAsync();
        foreach (var platform in platforms.Split('+'))
        {
            var framework =
                platform == own ? RuntimeEnvironment.GetRuntimeDirectory() : pack.Replace("{platform}", platform);
            new Crossgen(tools, platform, framework, work).Compile(profile);
        }
        return 0;
    case ["list", var work, var original, var changed]:
        ToolDependencies.AddPrecompiled(work, original, changed);
        return 0;
    default:
        Console.Error.WriteLine("This program is a step of \"dotnet pack\". See Precompile.csproj.");
        return 2;
}
