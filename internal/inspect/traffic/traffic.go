// Package traffic lets a user look into the traffic of their own node.
//
// There are two ways, which show the same frames by the same names (schema.go). A Tap hands copies of
// frames to whoever watches, for demes node frames. A KeyLog writes the keys of connections, with which
// the dissector demes.lua reads a capture in Wireshark. Neither has the keys of a chat.
package traffic
