using Reference.Hosting;

namespace Reference.Integration.Hosting;

/// <summary>Tests the messages that users see after a disk error.</summary>
public sealed class DiskExceptionTests
{
    [Theory, Trait("Rule", "LIMIT-DISK-1")]
    [InlineData(28, "the disk is full", "Free some space")]
    [InlineData(122, "quota", "raise the quota")]
    [InlineData(30, "read-only", "Mount it for writing")]
    [InlineData(13, "no permission", "chown")]
    [InlineData(24, "too many files are open", "LimitNOFILE")]
    [InlineData(5, "input/output error", "dmesg")]
    [InlineData(27, "may not grow", "ulimit -f")]
    [InlineData(99, "whatever the system says", "start this process again")]
    public void A_disk_error_names_the_file_the_problem_and_the_remedy(int code, string what, string remedy)
    {
        var message = DiskException.Of("/data/t-0/00.log", new IOException("whatever the system says", code)).Message;
        Assert.StartsWith("/data/t-0/00.log: ", message, StringComparison.Ordinal);
        Assert.Contains(what, message, StringComparison.Ordinal);
        Assert.Contains(remedy, message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Fact]
    public void A_missing_file_is_not_a_disk_error()
    {
        Assert.False(DiskException.CanExplain(new FileNotFoundException()));
        Assert.False(DiskException.CanExplain(new DirectoryNotFoundException()));
        Assert.False(DiskException.CanExplain(new ObjectDisposedException("file")));
    }
}
