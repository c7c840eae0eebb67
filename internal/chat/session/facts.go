package session

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// The facts that all parts read. They change through methods of the Session or of its Owner.

// Config returns what the device provides. Nobody changes it.
func (s *Session) Config() *Config { return &s.config }

// Self returns this device.
func (s *Session) Self() demes.DeviceID { return s.self }

// ChatID returns the id of the chat.
func (s *Session) ChatID() demes.ChatID { return s.chatID }

// Now returns the time of this turn.
func (s *Session) Now() demes.Now { return s.now }

// State returns the state after the settled log, as far as it is here.
func (s *Session) State() *ledger.State { return s.state }

// Log returns which part of the settled log is here.
func (s *Session) Log() *Log { return &s.log }

// Pending returns the events that are not settled.
func (s *Session) Pending() *ledger.Pending { return s.pending }

// Peers returns the devices of which something is known, to be read.
func (s *Session) Peers() map[demes.DeviceID]*Peer { return s.peers }

// Raft returns this device's part in the council.
func (s *Session) Raft() *Raft { return &s.raft }

// Lines returns the known continuations of the chat.
func (s *Session) Lines() *lines.Lines { return &s.lines }

// Lies returns by line the hosts that this device has given up, to be read.
func (s *Session) Lies() map[uint64]Lie { return s.lies }

// Excluded returns the removals and cancelled invites of all lines.
func (s *Session) Excluded() *wire.Exclusions { return s.excluded }

// Found returns the chat's first event.
func (s *Session) Found() *wire.Event { return s.found }

// Moving reports whether this device moves to another line, and its log does not yet end where the two part.
func (s *Session) Moving() bool { return s.moving }

// DutyAt returns when the host checks its council again, in Mono ms; 0: not planned.
func (s *Session) DutyAt() int64 { return s.dutyAt }

// Phase returns the phase of the chat.
func (s *Session) Phase() demes.Phase { return s.phase }

// Mode returns whether events settle.
func (s *Session) Mode() demes.Mode { return s.mode }

// Trouble returns why the chat cannot go on here; nil: it can.
func (s *Session) Trouble() *demes.ProblemView { return s.trouble }

// Checked reports whether this device may sign and vote: see MarkChecked.
func (s *Session) Checked() bool { return s.checked }

// Dismissed reports whether this device is on its way out, and a member has said that it is out.
func (s *Session) Dismissed() bool { return s.dismissed }

// Verified counts the signatures that were checked.
func (s *Session) Verified() int { return s.verified }

// RawSelf returns Self as it is sent.
func (s *Session) RawSelf() []byte { return s.self[:] }

// RawChatID returns ChatID as it is sent.
func (s *Session) RawChatID() []byte { return s.chatID[:] }
