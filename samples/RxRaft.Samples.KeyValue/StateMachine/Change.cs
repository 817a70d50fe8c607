namespace RxRaft.Samples.KeyValue;

/// <summary>One change of the store, requested by one command of a client.</summary>
internal closed record Change
{
    /// <summary>SET, SETNX, SETEX, GETSET.</summary>
    /// <param name="ReturnsOldValue">Whether the result is the value that the key had before.</param>
    public sealed record Set(Key Key, Bytes Value, SetCondition Condition, Lifetime Lifetime, bool ReturnsOldValue) : Change
    {
        /// <summary>Whether the result or the new value depends on what the key had before.</summary>
        public bool DependsOnOldValue =>
            ReturnsOldValue || Condition != SetCondition.Always || Lifetime is Lifetime.Unchanged;
    }

    /// <summary>MSET.</summary>
    public sealed record SetMany(Seq<(Key Key, Bytes Value)> Pairs) : Change
    {
        public bool Equals(SetMany? other) => other is not null && Pairs == other.Pairs;

        public override int GetHashCode() => Pairs.GetHashCode();
    }

    /// <summary>DEL, UNLINK. The result is the number of keys that existed.</summary>
    public sealed record Delete(Seq<Key> Keys) : Change
    {
        public bool Equals(Delete? other) => other is not null && Keys == other.Keys;

        public override int GetHashCode() => Keys.GetHashCode();
    }

    /// <summary>GETDEL.</summary>
    public sealed record GetAndDelete(Key Key) : Change;

    /// <summary>INCR, DECR, INCRBY, DECRBY. The result is the sum.</summary>
    public sealed record Increment(Key Key, long Delta) : Change;

    /// <summary>APPEND. The result is the new length.</summary>
    public sealed record Append(Key Key, Bytes Value) : Change;

    /// <summary>CAS. The result is 1 if the key had the expected value, else 0.</summary>
    public sealed record CompareAndSwap(Key Key, Bytes Expected, Bytes Value) : Change;

    /// <summary>EXPIRE, PERSIST. The result is 1 if the deadline changed, else 0.</summary>
    public sealed record SetLifetime(Key Key, Lifetime Lifetime) : Change;
}

/// <summary>Condition for a SET to take effect. The numbers are stored in the log.</summary>
internal enum SetCondition : byte
{
    Always = 0,
    IfMissing = 1,
    IfPresent = 2,
}
