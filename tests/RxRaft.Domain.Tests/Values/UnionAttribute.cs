namespace System.Runtime.CompilerServices;

/// <summary>Marks a union of C# 15. It is part of .NET from version 11 on.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct)]
internal sealed class UnionAttribute : Attribute;
