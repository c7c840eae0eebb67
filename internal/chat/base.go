package chat

import (
	"fmt"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/lines"
	"github.com/demes-chat/demes/internal/chat/metadata"
	"github.com/demes-chat/demes/internal/ledger"
	"github.com/demes-chat/demes/internal/wire"
)

// checkMemberBase validates the snapshot that a joining device receives, and returns its state. It must be complete,
// match the given chat ID, and list this device and the inviter, if any, as members (spec/members.md#joining).
func checkMemberBase(base *wire.Base, id demes.ChatID, self demes.DeviceID, inviter *demes.AccountID) (*ledger.State, error) {
	found, err := wire.OpenEvent(base.GetFound())
	if err != nil || found.Chat != id || found.Kind != demes.KindFound {
		return nil, fmt.Errorf("the base does not begin with this chat's found event: %w", wire.ErrInvalid)
	}
	if _, err := metadata.OpenTitle(id, base.GetTitle()); err != nil {
		return nil, fmt.Errorf("the base's title: %w", err)
	}
	state, err := checkState(base, id, inviter)
	if err == nil && state.Members[self] == nil {
		return nil, fmt.Errorf("the base does not have this device as a member: %w", wire.ErrInvalid)
	}
	return state, err
}

// checkKeeperBase validates the snapshot that a device receives when it joins a chat as a keeper (storage-only
// peer). The snapshot must match the given chat ID, and list this device as a keeper and the inviter as a member.
func checkKeeperBase(base *wire.Base, id demes.ChatID, self demes.DeviceID, inviter *demes.AccountID) (*ledger.State, error) {
	// The chat's first event is not required: it contains the title, which keepers must not learn.
	state, err := checkState(base, id, inviter)
	if err == nil && state.Keepers[self] == nil {
		return nil, fmt.Errorf("the base does not have this device as a keeper: %w", wire.ErrInvalid)
	}
	return state, err
}

// checkState decodes and validates the chat state in base, the snapshot sent to a joining device. The state must
// match the given chat ID and list the inviter, if any, as a member.
func checkState(base *wire.Base, id demes.ChatID, inviter *demes.AccountID) (*ledger.State, error) {
	state, err := ledger.Decode(base.GetState(), base.GetTree(), false)
	if err != nil {
		return nil, fmt.Errorf("the base's state: %w", err)
	}
	if state.Chat != id {
		return nil, fmt.Errorf("the base's state is of another chat: %w", wire.ErrInvalid)
	}
	// If the log has forked, the snapshot must describe every fork that led to the state.
	known := &lines.Lines{}
	if _, err := known.Merge(id, base.GetLines(), lines.Anyone); err != nil {
		return nil, fmt.Errorf("the base's lines: %w", err)
	}
	if _, whole := known.Path(state.Head.Line); !whole {
		return nil, fmt.Errorf("the base does not say how its line began: %w", wire.ErrInvalid)
	}
	if inviter == nil {
		return state, nil
	}
	for _, m := range state.Members {
		if m.Account == *inviter {
			return state, nil
		}
	}
	return nil, fmt.Errorf("the inviter is no member: %w", wire.ErrInvalid)
}
