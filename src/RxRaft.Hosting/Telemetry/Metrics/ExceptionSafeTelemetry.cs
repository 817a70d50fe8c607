namespace RxRaft.Hosting;

/// <summary>
/// Ignores exceptions of listeners to metrics and activities, so that they affect neither the node nor its clients.
/// </summary>
internal static class ExceptionSafeTelemetry
{
    public static void Invoke(Action action)
    {
        try
        {
            action();
        }
        catch (Exception)
        {
            // There is no place to report the failure of a listener.
        }
    }
}
