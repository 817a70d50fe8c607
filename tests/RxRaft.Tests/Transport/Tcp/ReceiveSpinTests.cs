using System.Collections.Generic;
using System.Threading;

namespace RxRaft.Tests;

public sealed class ReceiveSpinTests
{
    private const int Never = int.MaxValue;

    private static readonly TimeSpan MaxSpinTime = TimeSpan.FromMicroseconds(60);

    private readonly ManualClock clock = new();
    private readonly SemaphoreSlim slots = new(1);
    private int checks;
    private int checksUntilData;                                // each check takes 5 us

    [Fact]
    public void Spin_ends_when_data_arrives()
    {
        checksUntilData = 7;

        CreateSpin().Wait();

        Assert.Equal(7, checks);
        Assert.Equal(1, slots.CurrentCount);
    }

    [Fact]
    public void Spin_ends_after_the_maximum_time()
    {
        checksUntilData = Never;

        CreateSpin().Wait();

        Assert.InRange(clock.Now, 60, 70);                      // us
        Assert.Equal(1, slots.CurrentCount);
    }

    [Fact]
    public void Each_failed_spin_doubles_the_number_of_reads_without_spinning()
    {
        checksUntilData = Never;
        var spin = CreateSpin();

        Assert.Equal([1, 18, 51, 116, 245, 502, 1_015, 2_040, 3_065], FindSpinningReads(spin, reads: 4_000));
    }

    [Fact]
    public void Successful_spin_resets_the_number_of_reads_without_spinning()
    {
        checksUntilData = Never;
        var spin = CreateSpin();
        FindSpinningReads(spin, reads: 51);                     // the next spin is at read 116

        checksUntilData = 3;
        FindSpinningReads(spin, reads: 65);
        checksUntilData = Never;

        Assert.Equal([1, 2, 19], FindSpinningReads(spin, reads: 20));
    }

    [Fact]
    public void Spinning_pauses_after_five_failures_however_often_it_succeeded_before()
    {
        var spin = CreateSpin();
        checksUntilData = 3;
        FindSpinningReads(spin, reads: 1_000);

        checksUntilData = Never;

        Assert.Equal([1, 2, 3, 4, 5], FindSpinningReads(spin, reads: 21));
    }

    [Fact]
    public void Single_failure_after_several_successes_does_not_pause_spinning()
    {
        var spin = CreateSpin();
        checksUntilData = 3;
        Assert.Equal([1, 2], FindSpinningReads(spin, reads: 2));

        checksUntilData = Never;
        spin.Wait();

        checksUntilData = 3;
        Assert.Equal([1, 2], FindSpinningReads(spin, reads: 2));
    }

    [Fact]
    public void Thread_does_not_spin_without_a_free_slot()
    {
        checksUntilData = Never;
        slots.Wait();

        CreateSpin().Wait();

        Assert.Equal(1, checks);
        Assert.Equal(0, slots.CurrentCount);
    }

    [Fact]
    public void Spin_releases_its_slot_when_the_connection_breaks()
    {
        var spin = new ReceiveSpin(
            () => ++checks < 3 ? false : throw new ObjectDisposedException("socket"), MaxSpinTime, clock, slots);

        Assert.Throws<ObjectDisposedException>(spin.Wait);

        Assert.Equal(1, slots.CurrentCount);
    }

    private ReceiveSpin CreateSpin() => new(HasData, MaxSpinTime, clock, slots);

    private bool HasData()
    {
        clock.Now += 5;
        return ++checks >= checksUntilData;
    }

    /// <summary>Performs some reads, and returns the numbers of those that checked for data. The first read is number 1.</summary>
    private int[] FindSpinningReads(ReceiveSpin spin, int reads)
    {
        var spinningReads = new List<int>();
        for (var read = 1; read <= reads; read++)
        {
            checks = 0;
            spin.Wait();
            if (checks > 0) spinningReads.Add(read);
        }

        return [.. spinningReads];
    }

    /// <summary>A clock in microseconds that only the test advances.</summary>
    private sealed class ManualClock : TimeProvider
    {
        public long Now { get; set; }

        public override long TimestampFrequency => 1_000_000;

        public override long GetTimestamp() => Now;
    }
}
