package chatroutes

import (
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/demes-chat/demes/internal/text/humanparse"
)

// typedTime is a time in a request, in any form that the command line takes.
type typedTime struct{ at time.Time }

// Schema implements huma.SchemaProvider. Programs are told to write RFC 3339. As an extension,
// the format is in the document, but huma does not refuse the other forms.
func (typedTime) Schema(huma.Registry) *huma.Schema {
	return &huma.Schema{Type: huma.TypeString, Extensions: map[string]any{"format": "date-time"}}
}

// pastTime is a time for which 2h means two hours ago.
type pastTime struct{ typedTime }

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *pastTime) UnmarshalText(text []byte) (err error) {
	t.at, err = humanparse.Past(string(text), time.Now())
	return err
}

// futureTime is a time for which 2h means in two hours.
type futureTime struct{ typedTime }

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *futureTime) UnmarshalText(text []byte) (err error) {
	t.at, err = humanparse.Future(string(text), time.Now())
	return err
}

// orNil returns the time of a field that may be missing.
func (t *futureTime) orNil() *time.Time {
	if t == nil {
		return nil
	}
	at := t.at.UTC()
	return &at
}
