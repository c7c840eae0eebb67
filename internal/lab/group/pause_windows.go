package group

import "errors"

// CanPause says whether this system can stop a process and let it go on.
const CanPause = false

// Pause is not to be had here.
func (n *Node) Pause() { n.g.Fatalf("this system cannot pause a process") }

// Resume is not to be had here.
func (n *Node) Resume() {}

// SetPaused is not to be had here.
func (n *Node) SetPaused(bool) error { return errors.New("this system cannot pause a process") }

// Leave asks the process to leave cleanly.
func (n *Node) Leave() {
	n.g.Helper()
	n.Must("POST", "/shutdown", nil, nil)
}

// Stacks is what the process has logged: this system does not ask for more.
func (n *Node) Stacks() string { return n.lastWords() }
