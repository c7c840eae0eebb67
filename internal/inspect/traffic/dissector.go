package traffic

import _ "embed"

// Dissector is a Lua script with which Wireshark and tshark show frames. Its last part is
// generated from demes.proto: go generate ./internal/inspect/traffic
//
//go:embed demes.lua
var Dissector string
