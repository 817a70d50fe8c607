namespace RxRaft.Testing;

/// <summary>Identifies a message by the effect that sent it.</summary>
/// <param name="EventNumber">Number of the event at the sender that caused the message.</param>
/// <param name="EffectIndex">Index of the effect in the step that processed the event, from 0.</param>
internal readonly record struct MessageOrigin(int EventNumber, int EffectIndex);
