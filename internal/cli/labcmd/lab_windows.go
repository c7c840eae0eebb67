package labcmd

// ignoreBackgroundReads has nothing to do: Windows stops no process for reading.
func ignoreBackgroundReads() {}
