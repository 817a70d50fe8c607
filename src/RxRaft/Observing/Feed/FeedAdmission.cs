namespace RxRaft;

/// <summary>Refuses a new subscriber, with <see cref="RejectionCause.TooManySubscribers"/>.</summary>
internal static class FeedAdmission
{
    /// <exception cref="RaftRequestException">The process is short of threads or file descriptors.</exception>
    public static void CheckProcess(Func<Headroom, string?> findShortage)
    {
        if (findShortage(Headroom.AfterSubscriber) is { } shortage) throw CreateRefusal(shortage);
    }

    /// <exception cref="RaftRequestException">The node has all the subscribers that it may have.</exception>
    public static void TakeSlot(SharedLimit subscribers, Share share)
    {
        if (!subscribers.TryTake(share))
            throw CreateRefusal(TextFormat.Invariant(
                $"it has {subscribers.Limit}, {subscribers.DescribeLargest()}: end unused subscriptions, or raise MaxFeedSubscribers"));
    }

    private static RaftRequestException CreateRefusal(string reason) =>
        new(new RequestOutcome.Rejected(RejectionCause.TooManySubscribers, $"the change feed rejects new subscribers, because {reason}"));
}
