namespace RxRaft.Protocol;

/// <summary>Marks RxRaft's own exceptions of ordinary types whose messages quote no data, so that logs and alarms may show them.</summary>
/// <remarks>A type of its own would not do: the type of an exception from <c>Apply</c> is part of a replicated result.</remarks>
internal static class LoggableMessages
{
    private const string Key = "RxRaft.QuotesNoData";

    public static TException Mark<TException>(TException failure) where TException : Exception
    {
        failure.Data[Key] = true;
        return failure;
    }

    public static bool IsMarked(Exception failure) => failure.Data.Contains(Key);
}
