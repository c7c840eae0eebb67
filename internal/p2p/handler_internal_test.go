package p2p

import (
	"context"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// nopHandler ignores every event. It implements all methods, because the transport's goroutines may call any of them
// before a test ends.
type nopHandler struct{}

func (nopHandler) Connected(demes.DeviceID, []string)                                {}
func (nopHandler) Found(demes.DeviceID, []string)                                    {}
func (nopHandler) Disconnected(demes.DeviceID)                                       {}
func (nopHandler) AwaitDial(context.Context, demes.DeviceID) error                   { return nil }
func (nopHandler) Reached(demes.DeviceID)                                            {}
func (nopHandler) Foreign(demes.DeviceID, demes.Release)                             {}
func (nopHandler) Unreachable(demes.DeviceID)                                        {}
func (nopHandler) Frame(demes.DeviceID, []byte)                                      {}
func (nopHandler) Beat(demes.DeviceID, uint32, []*wire.Hosting)                      {}
func (nopHandler) Delay(demes.DeviceID, float64, bool, bool)                         {}
func (nopHandler) HandleJoin(context.Context, demes.DeviceID, string, []byte) []byte { return nil }
func (nopHandler) Files(_ demes.DeviceID, stream wire.Stream)                        { _ = stream.Close() }
func (nopHandler) Packet(demes.DeviceID, []byte)                                     {}
