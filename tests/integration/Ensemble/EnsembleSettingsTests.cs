using Reference.Ensemble.Settings;
using Reference.Hosting;

namespace Reference.Integration.Ensemble;

public class EnsembleSettingsTests
{
    [Theory]
    [InlineData("tickTime=107374183")]
    [InlineData("syncLimit=1073742")]
    public void A_setting_that_would_overflow_a_timeout_is_refused(string line)
    {
        var properties = Properties.Parse("zoo.cfg", ["dataDir=data", "clientPort=2181", line]);

        var error = Assert.Throws<UserError>(() => EnsembleSettings.From(properties, id: 1));

        Assert.Contains(line, error.Message, StringComparison.Ordinal);
    }
}
