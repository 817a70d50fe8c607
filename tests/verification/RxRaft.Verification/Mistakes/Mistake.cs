using System.Collections.Generic;

namespace RxRaft.Verification.Mistakes;

/// <summary>A small application, in a right form and with one usual mistake. It uses only public API and default settings.</summary>
/// <param name="Description">The mistake, as in the table of tests/verification/README.md.</param>
/// <param name="Rule">The rule that the mistake breaks. No other failure counts as finding it.</param>
internal sealed record Mistake(string Description, string Rule, Action<SmallApp> Configure)
{
    public static IReadOnlyList<Mistake> All { get; } = [.. Pollers.WithoutFence, .. Pollers.Others, .. Mails.All, .. Accounts.All];

    /// <param name="yields">Whether the fakes only yield, instead of waiting for 5 ms.</param>
    public SwarmResult Run(ulong seed, bool isRight, bool yields = false, Action<string>? log = null) =>
        Swarm.Evaluate(seed, swarm => Configure(new(swarm, isRight, yields)), log);

    public bool IsFoundBy(SwarmResult result) => result.Failures is [var first, ..] && first.Rule == Rule;
}
