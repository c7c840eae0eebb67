//go:build !windows

package desktop

import "context"

// WhileWanted returns the context for a node, and a function to call before the process ends.
// Only Windows has more ways than signals to ask a program to end.
func WhileWanted(parent context.Context) (ctx context.Context, end func()) {
	return parent, func() {}
}
