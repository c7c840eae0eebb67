// Package all lists the features of a chat. A new one gets a field here, and a place in New.
package all

import (
	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/chat/feature"
	"github.com/demes-chat/demes/internal/chat/feature/calls/notice"
	"github.com/demes-chat/demes/internal/chat/feature/linkpreviews"
	"github.com/demes-chat/demes/internal/chat/feature/locations"
	"github.com/demes-chat/demes/internal/chat/feature/miniapp/updates"
	"github.com/demes-chat/demes/internal/chat/feature/pins"
	"github.com/demes-chat/demes/internal/chat/feature/polls"
	"github.com/demes-chat/demes/internal/journal"
)

// Features holds the features of one chat. It is a feature.Feature itself, and passes each call on to all of them.
type Features struct {
	Apps  *updates.Apps
	Calls *notice.Calls
	Pins  *pins.Pins
	Polls *polls.Polls

	all []feature.Feature
}

// New returns the features of a chat, with nothing in them.
func New(writer feature.Writer, log feature.Log, people feature.People) *Features {
	f := &Features{
		Apps:  updates.New(writer, log, people),
		Calls: notice.New(writer, people),
		Pins:  pins.New(writer, log),
		Polls: polls.New(writer, people),
	}
	f.all = []feature.Feature{f.Apps, f.Calls, f.Pins, f.Polls, locations.Locations{}, linkpreviews.LinkPreviews{}}
	return f
}

func (f *Features) Restore(values journal.Values) {
	for _, one := range f.all {
		one.Restore(values)
	}
}

func (f *Features) Settled(c feature.Change) {
	for _, one := range f.all {
		one.Settled(c)
	}
}

func (f *Features) Unsettle(to uint64) {
	for _, one := range f.all {
		one.Unsettle(to)
	}
}

func (f *Features) Deleted(id demes.EventID) {
	for _, one := range f.all {
		one.Deleted(id)
	}
}

func (f *Features) ShowChat(v *demes.ChatView, unsettled []feature.Change) {
	for _, one := range f.all {
		one.ShowChat(v, unsettled)
	}
}

func (f *Features) ShowMessage(v *demes.MessageView, m feature.Message) {
	for _, one := range f.all {
		one.ShowMessage(v, m)
	}
}

func (f *Features) InForce(m feature.Message) (standing []feature.Change) {
	for _, one := range f.all {
		standing = append(standing, one.InForce(m)...)
	}
	return standing
}
