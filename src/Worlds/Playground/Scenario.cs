using Reference.Checking;
using Reference.Worlds.Breaking;

namespace Reference.Worlds.Playground;

/// <summary>A simulation together with the rules that are switched off in it.</summary>
/// <param name="World">The name of the simulation.</param>
/// <param name="Off">The wrong versions that replace rules, separated by commas. Each is the number of a known bug, or
/// the name of a <see cref="NaiveForm"/>.</param>
public sealed record Scenario(string World, string Off = "")
{
    /// <exception cref="InvalidDataException">The simulation or a wrong version doesn't exist.</exception>
    public Stage Stage() => Mutants.Stage(World, Off is "" ? null : Off)
        ?? throw new InvalidDataException($"there is no simulation with the name {World}");
}
