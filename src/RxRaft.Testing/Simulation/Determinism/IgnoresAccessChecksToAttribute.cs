namespace System.Runtime.CompilerServices;

/// <summary>Lets an assembly use the internals of another one. The runtime knows it by its full name, but does not declare it.</summary>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
internal sealed class IgnoresAccessChecksToAttribute(string assemblyName) : Attribute
{
    public string AssemblyName => assemblyName;
}
