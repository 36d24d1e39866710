--------------------------- MODULE FiniteSetsExt ---------------------------
\* Stands in for the community module, which TLC's Maven artifact lacks.
LOCAL INSTANCE Integers

Max(numbers) == CHOOSE n \in numbers : \A other \in numbers : n >= other
Min(numbers) == CHOOSE n \in numbers : \A other \in numbers : n <= other
=============================================================================
