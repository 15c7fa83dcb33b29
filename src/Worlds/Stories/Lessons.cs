namespace Reference.Worlds.Stories;

public static class Lessons
{
    /// <summary>The stories of failures: ZAB, replication and the controller, groups, and transactions.</summary>
    public static ImmutableArray<Lesson> All =>
        [.. ZabLessons.All, .. KafkaLessons.All, .. GroupLessons.All, TransactionLessons.Hangs];

    /// <summary>A transaction in a checked world. Nothing goes wrong in it, and it asks no question.</summary>
    public static Lesson TransactionCommits => TransactionLessons.Commits;

    /// <summary>The failure to which <see cref="TransactionCommits"/> leads.</summary>
    public static Lesson TransactionHangs => TransactionLessons.Hangs;

    /// <summary>The story whose run has its curve computed by the build.</summary>
    public static Lesson OnHomePage => ZabLessons.All[1];
}
