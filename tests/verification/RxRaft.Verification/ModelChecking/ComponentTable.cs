using System.Collections.Generic;
using System.Threading;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Thread-safe table of all distinct components of one type.</summary>
/// <remarks>
/// Components are compared by their 128-bit fingerprints, for which a collision is practically impossible. Reads by id take no lock.
/// </remarks>
internal sealed class ComponentTable<T> where T : StateComponent
{
    private readonly Lock gate = new();
    private readonly Dictionary<UInt128, T> byFingerprint = [];
    private T[] byId = new T[1024];
    private int count;

    public int Count => Volatile.Read(ref count);

    public T this[int id] => Volatile.Read(ref byId)[id];

    /// <summary>Returns the component with a fingerprint. If it is new, creates it with the next id.</summary>
    public T GetOrAdd(UInt128 fingerprint, Func<int, T> create)
    {
        lock (gate)
        {
            if (byFingerprint.TryGetValue(fingerprint, out var known)) return known;

            var component = create(count);
            if (count == byId.Length)
            {
                var larger = new T[2 * count];
                System.Array.Copy(byId, larger, count);
                Volatile.Write(ref byId, larger);
            }

            byId[count] = component;
            byFingerprint.Add(fingerprint, component);
            Volatile.Write(ref count, count + 1);
            return component;
        }
    }
}
