// Package battery tells whether this computer runs on battery.
//
// Each answer costs a few small files or one call of the system, and starts no program.
package battery

// InUse reports whether this computer runs on battery now. It reports false if that is not known.
func InUse() bool { return inUse() }
