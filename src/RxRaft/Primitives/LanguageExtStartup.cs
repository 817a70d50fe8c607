using System.Runtime.CompilerServices;
using LanguageExt.ClassInstances;

namespace RxRaft;

/// <summary>Makes processes that use RxRaft start faster.</summary>
/// <remarks>
/// When a process first compares something in a <c>Set</c> or <c>Map</c>, LanguageExt searches all types of all its assemblies for
/// instances of its type classes, for example an <c>OrdNodeId</c>. That takes 0.6 s of processor time before a node can start.
/// </remarks>
public static class LanguageExtStartup
{
    /// <summary>Skips the search in this process. Call it before anything else.</summary>
    /// <remarks>
    /// Values are then compared with the default comparers of .NET, which LanguageExt also uses where the search finds nothing. That is the
    /// case for all types of RxRaft. Do not call this if your own code has such instances and relies on LanguageExt to find them by name.
    /// </remarks>
    public static void SkipTypeScan()
    {
        var emptyScan = (ClassInstancesAssembly)RuntimeHelpers.GetUninitializedObject(typeof(ClassInstancesAssembly));
        emptyScan.Types = [];
        emptyScan.Structs = [];
        emptyScan.AllClassInstances = [];
        emptyScan.ClassInstances = [];
        ClassInstancesAssembly.singleton = emptyScan;
    }
}
