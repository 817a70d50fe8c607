namespace RxRaft.Transport;

/// <summary>Writes idempotency keys to the columns of <see cref="Proto.Payloads"/>.</summary>
internal struct KeyWriter(Proto.Payloads columns)
{
    private ColumnWriter<long> lifetimes = new(columns.KeyLifetime);
    private ColumnWriter<int> maxKeys = new(columns.MaxKeys);
    private ColumnWriter<long> knownTimes = new(columns.KeyKnownTime);
    private ColumnWriter<long> callAges = new(columns.KeyCallAge);

    public static void Clear(Proto.Payloads columns)
    {
        columns.KeyHash.Clear();
        columns.KeyLifetime.Clear();
        columns.MaxKeys.Clear();
        columns.KeyKnownTime.Clear();
        columns.KeyCallAge.Clear();
    }

    public void Add(in IdempotencyKey key)
    {
        columns.KeyHash.Add((ulong)(key.Hash >> 64));
        columns.KeyHash.Add(unchecked((ulong)key.Hash));
        lifetimes.Add(key.Lifetime.Ticks);
        maxKeys.Add(key.MaxKeys);
        knownTimes.Add(key.KnownTime.Ticks);
        callAges.Add(key.CallAge.Ticks);
    }
}

/// <summary>Reads the keys that a <see cref="KeyWriter"/> has written.</summary>
internal struct KeyReader(Proto.Payloads columns)
{
    private ColumnReader<long> lifetimes = new(columns.KeyLifetime);
    private ColumnReader<int> maxKeys = new(columns.MaxKeys);
    private ColumnReader<long> knownTimes = new(columns.KeyKnownTime);
    private ColumnReader<long> callAges = new(columns.KeyCallAge);
    private int nextHash;

    /// <exception cref="InvalidFrameException">The key is missing or invalid.</exception>
    public IdempotencyKey Next()
    {
        if (nextHash + 2 > columns.KeyHash.Count)
            throw new InvalidFrameException($"Column key_hash has only {columns.KeyHash.Count} values, but the commands need more");

        var hash = new UInt128(upper: columns.KeyHash[nextHash], lower: columns.KeyHash[nextHash + 1]);
        nextHash += 2;
        var key = new IdempotencyKey(hash, new(lifetimes.Next()), maxKeys.Next())
        {
            KnownTime = new(knownTimes.Next()),
            CallAge = new(callAges.Next()),
        };
        return key.IsValid ? key : throw new InvalidFrameException(DescribeInvalid(key));
    }

    /// <exception cref="InvalidFrameException">Values are left.</exception>
    public readonly void RequireFullyRead()
    {
        PayloadReader.RequireColumnFullyRead("key_hash", nextHash, columns.KeyHash.Count);
        PayloadReader.RequireColumnFullyRead("key_lifetime", lifetimes.ReadCount, columns.KeyLifetime.Count);
        PayloadReader.RequireColumnFullyRead("max_keys", maxKeys.ReadCount, columns.MaxKeys.Count);
        PayloadReader.RequireColumnFullyRead("key_known_time", knownTimes.ReadCount, columns.KeyKnownTime.Count);
        PayloadReader.RequireColumnFullyRead("key_call_age", callAges.ReadCount, columns.KeyCallAge.Count);
    }

    private static string DescribeInvalid(IdempotencyKey key) =>
        $"A key has lifetime {key.Lifetime.Ticks} and max_keys {key.MaxKeys}: they must be above 0, and the lifetime at most one day. "
        + $"Its known_time is {key.KnownTime.Ticks} and its call_age {key.CallAge.Ticks}: they must not be negative";
}
