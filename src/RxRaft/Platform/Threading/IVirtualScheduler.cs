using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>A scheduler of RxRaft whose users run on one thread, and take all time from it.</summary>
internal interface IVirtualScheduler : IScheduler;
