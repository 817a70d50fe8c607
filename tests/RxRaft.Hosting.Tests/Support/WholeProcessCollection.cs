namespace RxRaft.Hosting;

/// <summary>Tests that use listeners or the exit code of the whole process. They run while no other test does.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class WholeProcessCollection
{
    public const string Name = "whole process";
}
