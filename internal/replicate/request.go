package replicate

import (
	"context"
	"errors"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/wire"
)

// dial opens a file protocol stream to a device and sends the request ask. The stream is closed when ctx ends.
func (d *Drive) dial(ctx context.Context, to demes.DeviceID, ask *wire.FileAsk) (*stream, error) {
	raw, err := d.Network.OpenFiles(ctx, to)
	if err != nil {
		return nil, err
	}
	s := newStream(raw)
	context.AfterFunc(ctx, func() { _ = s.Close() })
	if err := s.send(wire.Marshal(ask)); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// RequestTrace requests a message's delivery trace from a device, and returns the exchange on which it responds.
// The exchange is closed when ctx ends.
func (d *Drive) RequestTrace(ctx context.Context, chat demes.ChatID, of demes.DeviceID, ask *wire.JourneyAsk) (wire.Exchange, error) {
	s, err := d.dial(ctx, of, &wire.FileAsk{Chat: chat[:], Journey: ask})
	if err != nil {
		return nil, err
	}
	return exchange{s}, nil
}

// RequestConfirmation requests a member's signature over a range of the chat's log, for an export.
func (d *Drive) RequestConfirmation(ctx context.Context, chat demes.ChatID, of demes.DeviceID, part *wire.ConfirmAsk) (*wire.Confirmation, error) {
	s, err := d.dial(ctx, of, &wire.FileAsk{Chat: chat[:], Confirm: part})
	if err != nil {
		return nil, err
	}
	defer s.Close()
	raw, err := s.receive(nil, maxConfirmation)
	if err == nil && len(raw) == 0 {
		err = errors.New("it does not hold the same part of the chat")
	}
	answer := &wire.Confirmation{}
	return answer, errors.Join(err, wire.Unmarshal(raw, answer))
}
