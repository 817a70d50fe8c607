using System.Runtime.CompilerServices;
using System.Threading;

namespace RxRaft;

/// <summary>A source whose token makes a command depend on a lease. So does each token that is linked to it. Thread-safe.</summary>
/// <remarks>
/// .NET has no API that leads from a token to its source, or from a linked source to its parents. So this reads private fields, which
/// needs no table and no allocation. If a runtime renames them, a proposal throws instead of losing its fence, and so does a test.
/// </remarks>
internal sealed class LeaseTokenSource : CancellationTokenSource
{
    private const string LinkedToOne = "System.Threading.CancellationTokenSource+Linked1CancellationTokenSource, System.Private.CoreLib";
    private const string LinkedToTwo = "System.Threading.CancellationTokenSource+Linked2CancellationTokenSource, System.Private.CoreLib";
    private const string LinkedToMany = "System.Threading.CancellationTokenSource+LinkedNCancellationTokenSource, System.Private.CoreLib";

    /// <summary>A process without leases never looks into a token.</summary>
    private static volatile bool isInUse;

    private volatile HeldLease? lease;

    public LeaseTokenSource(HeldLease? lease) => Lease = lease;

    /// <summary>Null while there is none.</summary>
    public HeldLease? Lease
    {
        get => lease;
        set
        {
            if (value is not null) isInUse = true;
            lease = value;
        }
    }

    /// <summary>Returns some leases together with those of a token, each once; null if there are none.</summary>
    public static HeldLease[]? AddLeases(HeldLease[]? leases, CancellationToken token)
    {
        if (!token.CanBeCanceled || !isInUse) return leases;

        var source = GetSource(ref token);
        if (source is LeaseTokenSource own) return Add(leases, own.Lease);

        var type = source.GetType();
        if (type == LinkedTypes.One) return AddLeases(leases, GetOnlyLink(source).Token);
        if (type == LinkedTypes.Two) return AddLeases(AddLeases(leases, GetFirstLink(source).Token), GetSecondLink(source).Token);
        if (type != LinkedTypes.Many) return leases;

        foreach (var link in GetLinks(source).AsSpan()) leases = AddLeases(leases, link.Token);
        return leases;
    }

    private static HeldLease[]? Add(HeldLease[]? leases, HeldLease? added)
    {
        if (added is null) return leases;
        if (leases is null) return added.Alone;

        return System.Array.IndexOf(leases, added) >= 0 ? leases : [.. leases, added];
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_source")]
    private static extern ref CancellationTokenSource GetSource(ref CancellationToken token);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_reg1")]
    private static extern ref CancellationTokenRegistration GetOnlyLink([UnsafeAccessorType(LinkedToOne)] object source);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_reg1")]
    private static extern ref CancellationTokenRegistration GetFirstLink([UnsafeAccessorType(LinkedToTwo)] object source);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_reg2")]
    private static extern ref CancellationTokenRegistration GetSecondLink([UnsafeAccessorType(LinkedToTwo)] object source);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_linkingRegistrations")]
    private static extern ref CancellationTokenRegistration[]? GetLinks([UnsafeAccessorType(LinkedToMany)] object source);

    /// <summary>The private classes that <c>CreateLinkedTokenSource</c> returns.</summary>
    private static class LinkedTypes
    {
        public static readonly Type One = Find(parentCount: 1), Two = Find(parentCount: 2), Many = Find(parentCount: 3);

        private static Type Find(int parentCount)
        {
            using var parent = new CancellationTokenSource();
            var parents = new CancellationToken[parentCount];
            System.Array.Fill(parents, parent.Token);
            using var linked = CreateLinkedTokenSource(parents);
            return linked.GetType();
        }
    }
}
