//go:build !planted

package planted

// Bugs is a set of bugs. In this build it is always empty.
type Bugs struct{}

// Has reports whether a bug is switched on: never.
func (Bugs) Has(Bug) bool { return false }
