using System.Runtime.InteropServices.JavaScript;

namespace Reference.Page.Interop;

/// <summary>Calls the functions in <c>page.js</c>.</summary>
public static partial class Browser
{
    private const string Script = "globalThis.page.";

    /// <summary>Whether this code runs in a browser. False while the build renders the start page as static
    /// HTML.</summary>
    public static bool IsPresent => OperatingSystem.IsBrowser();

    /// <summary>Returns the part of the web address that begins with <c>#</c>.</summary>
    [JSImport(Script + "address")]
    public static partial string Address();

    /// <summary>Changes the web address, and shows the view that the new address names.</summary>
    [JSImport(Script + "open")]
    public static partial void Open(string address);

    /// <summary>Changes the browser's URL without changing the view. If <paramref name="canUndo"/> is true, the browser
    /// also gets a new history entry.</summary>
    [JSImport(Script + "remember")]
    public static partial void Remember(string address, bool canUndo);

    [JSImport(Script + "onAddress")]
    public static partial void OnAddress([JSMarshalAs<JSType.Function>] Action changed);

    /// <summary>Sets the handler for key presses. The handler's first argument is the key. The second is the id of the
    /// focused element, which is a server or a message. The handler returns whether it has handled the key.</summary>
    [JSImport(Script + "onKey")]
    public static partial void OnKey(
        [JSMarshalAs<JSType.Function<JSType.String, JSType.String, JSType.Boolean>>] Func<string, string, bool> handle);

    /// <summary>Sets the function that returns the address to share. It counts while the view has an empty attribute
    /// <c>data-share</c>.</summary>
    [JSImport(Script + "onShare")]
    public static partial void OnShare([JSMarshalAs<JSType.Function<JSType.String>>] Func<string> address);

    /// <summary>Starts the simulated clock, which moves the diagram of a running cluster until it is stopped or reaches
    /// <paramref name="untilMs"/>. The callback gets the time, and returns when it wants its next call.</summary>
    [JSImport(Script + "startClock")]
    public static partial void StartClock(double nowMs, double untilMs, double speed,
        [JSMarshalAs<JSType.Function<JSType.Number, JSType.Number>>] Func<double, double> tick);

    /// <summary>Returns the simulated time, in milliseconds.</summary>
    [JSImport(Script + "readClock")]
    public static partial double ReadClock();

    /// <summary>Highlights the given step as the current step in the sequence diagram.</summary>
    [JSImport(Script + "markStep")]
    public static partial void MarkStep(int step);

    /// <summary>Returns the text of a data file that was loaded together with the web page.</summary>
    [JSImport(Script + "loaded")]
    public static partial string Loaded(string file);

    /// <summary>Loads the cores of the coordination service and of Kafka. No method that names one of their types may
    /// run before that, because the runtime would remember that they are missing.</summary>
    /// <exception cref="JSException">The download has failed.</exception>
    [JSImport(Script + "loadWorlds")]
    internal static partial Task LoadWorlds();

    /// <summary>Replaces the view by a notice, or shows it again.</summary>
    [JSImport(Script + "showLoading")]
    internal static partial void ShowLoading(bool isLoading);

    /// <exception cref="JSException">The request has failed.</exception>
    [JSImport(Script + "fetch")]
    public static partial Task<string> Fetch(string url, string method);

    /// <summary>Cancels the web worker's current job, and starts a new job. For each status update, the callback
    /// receives two arguments: the status (<c>progress</c>, <c>done</c> or <c>failed</c>) and a text.</summary>
    [JSImport(Script + "work")]
    public static partial void Work(string job, string address,
        [JSMarshalAs<JSType.Function<JSType.String, JSType.String>>] Action<string, string> report);

    /// <summary>Makes the web worker idle by cancelling its current job. Cancelling a search terminates the worker, so
    /// a new worker is started in that case.</summary>
    [JSImport(Script + "rest")]
    public static partial void Rest();
}
