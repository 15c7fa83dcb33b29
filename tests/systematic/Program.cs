using System.CommandLine;
using Reference.Systematic.Architecture;
using Reference.Systematic.Coyote;
using Reference.Systematic.Playground;
using Reference.Systematic.Scripts;
using Reference.Systematic.Spec;

var root = new RootCommand("Ties rules, code and tests together, writes the generated pages of spec/, and runs Coyote.")
{
    RulesCommand.Make(),
    CoyoteCommand.Make(),
    SpecCommand.Make(),
    ScriptCommand.Make(),
    RunsCommand.Make(),
};
var parsed = root.Parse(args);
var exit = parsed.Invoke();
return parsed.Errors.Count > 0 ? 2 : exit;     // wrong usage: the parser has listed the commands
