//go:build planted

package planted

// Bugs is a set of bugs. The zero value is the program without bugs.
type Bugs struct{ on uint }

// Only returns the set of one bug.
func Only(bug Bug) Bugs { return Bugs{1 << bug} }

// Has reports whether a bug is switched on. It is not inlined, so that every switch
// shows in the compiled code as a call.
//
//go:noinline
func (b Bugs) Has(bug Bug) bool { return b.on&(1<<bug) != 0 }
