package reserve

import "os"

// allocate takes space in a file. A browser counts a file's size against the quota, written or not.
func allocate(file *os.File, at, size int64) error { return file.Truncate(at + size) }
