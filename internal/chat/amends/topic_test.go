package amends

import (
	"testing"

	"github.com/demes-chat/demes/internal/wire"
)

func TestNoKindOfActionReplacesAnother(t *testing.T) {
	kinds := (&wire.Action{}).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	taken := map[topic]string{topicOf(&wire.Amend{}): "that of a newer release"}
	for i := range kinds.Len() {
		action, name := &wire.Action{}, string(kinds.Get(i).Name())
		action.ProtoReflect().Mutable(kinds.Get(i))
		about := topicOf(&wire.Amend{Kind: &wire.Amend_Action{Action: action}})
		if other, is := taken[about]; is {
			t.Errorf("an action of the kind %s would replace %s", name, other)
		}
		taken[about] = name
	}
}
