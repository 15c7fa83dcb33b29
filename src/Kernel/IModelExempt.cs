namespace Reference.Kernel;

/// <summary>Marks a state machine that breaks our protocol rules on purpose, for example to reproduce a known bug. The
/// proved models check it only on request, because they would stop the run at the first wrong step, before the bug's
/// damage is visible.</summary>
internal interface IModelExempt;
