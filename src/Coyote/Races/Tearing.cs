using System.Runtime.CompilerServices;
using Reference.Coyote.Runs;

namespace Reference.Coyote.Races;

/// <summary>.NET copies a struct of several words in parts, so a task can see half of another's write. Rewritten code
/// calls these methods in place of a load or store that it has announced, and tasks can switch between the parts.
/// </summary>
internal static class Tearing
{
    private const int MostParts = 8;

    /// <summary>What lies so little above a local variable is on the same stack, where no other task sees it.</summary>
    private const int NearOnStack = 256 * 1024;

    /// <summary>Gives each part a site of its own, since a task that keeps passing one site is taken to poll.</summary>
    private const int SitesPerPart = 1 << 26;

    public static T Read<T>(ref T source, int site, string intent)
    {
        var value = source;
        if (Tears(ref source)) Copy(ref source, ref value, writes: false, site, intent);
        return value;
    }

    public static void Write<T>(ref T target, T value, int site, string intent)
    {
        if (Tears(ref target)) Copy(ref value, ref target, writes: true, site, intent);
        else target = value;
    }

    public static void Clear<T>(ref T? target, int site, string intent) => Write(ref target, default, site, intent);

    /// <summary>An array of a derived class gives no <c>ref</c> to its elements.</summary>
    public static T ReadElement<T>(T[] array, nint index, int site, string intent) =>
        typeof(T).IsValueType ? Read(ref array[index], site, intent) : array[index];

    public static void WriteElement<T>(T[] array, nint index, T value, int site, string intent)
    {
        if (typeof(T).IsValueType) Write(ref array[index], value, site, intent);
        else array[index] = value;
    }

    /// <summary>Even a read-only field changes if the struct around it is assigned.</summary>
    /// <param name="isOneOfMany">Otherwise a sampled run has switched already, where it took the struct's address.
    /// </param>
    public static void BeforeReadOnlyField(ref byte owner, bool isOneOfMany, int site, string intent)
    {
        if (!IsShared(ref owner)) return;
        ExploredThread.Current?.ReadInStruct(site, intent);
        if (isOneOfMany) Accesses.Before(site, intent);
    }

    private static bool Tears<T>(ref T variable) =>
        Unsafe.SizeOf<T>() > sizeof(long) && IsShared(ref Unsafe.As<T, byte>(ref variable));

    /// <summary>Only in a frame of its own does the local variable lie below those of all callers.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool IsShared(ref byte variable)
    {
        byte local = 0;
        return (nuint)Unsafe.ByteOffset(ref local, ref variable) > NearOnStack
            && Accesses.Current is { Checks.Memory: true } && !Run.Current!.IsFirstEdition;
    }

    private static void Copy<T>(ref T source, ref T target, bool writes, int site, string intent)
    {
        var wordsPerPart = (Words<T>.Count + MostParts - 1) / MostParts;
        var word = 0;
        try
        {
            for (; word < Words<T>.Count; word++)
            {
                if (word > 0 && word % wordsPerPart == 0)
                {
                    ExploredThread.Current?.AccessAgain(writes, site + word / wordsPerPart * SitesPerPart, intent);
                    Accesses.Before(site, intent);
                    Values.GoOn();
                }
                Words<T>.Copy(ref source, ref target, word);
            }
        }
        finally
        {
            // A run that ends here mustn't leave a static field torn for the next.
            if (word < Words<T>.Count) target = source;
        }
    }
}
