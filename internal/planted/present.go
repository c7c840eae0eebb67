//go:build planted

package planted

// Bugs is a set of at most one bug. The zero value is the program without bugs.
type Bugs struct{ only Bug } // the bug plus one; 0: none

// Only returns the set of one bug.
func Only(bug Bug) Bugs { return Bugs{bug + 1} }

// Has reports whether a bug is switched on. It is not inlined, so that every switch
// shows in the compiled code as a call.
//
//go:noinline
func (b Bugs) Has(bug Bug) bool { return b.only == bug+1 }
