package node

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/demes-chat/demes/internal/wire"
)

func TestEveryFrameSaysHowItTravelsByMail(t *testing.T) {
	messages := (&wire.Frame{}).ProtoReflect().Descriptor().ParentFile().Messages()
	exists := func(path string) bool {
		message, field, _ := strings.Cut(path, ".")
		m := messages.ByName(protoreflect.Name(message))
		return m != nil && m.Fields().ByName(protoreflect.Name(field)) != nil
	}
	for _, message := range []protoreflect.Name{"Frame", "JoinAsk"} {
		fields := messages.ByName(message).Fields()
		for i := range fields.Len() {
			name := string(message + "." + fields.Get(i).Name())
			if _, listed := routes[name]; !listed {
				t.Errorf("%s has no row in frame_routes.go", name)
			}
		}
	}
	for name, r := range routes {
		ways := 0
		for _, isSet := range []bool{r.dispatched != nil, r.mailedAs != "", r.notMailed != ""} {
			if isSet {
				ways++
			}
		}
		if ways != 1 {
			t.Errorf("%s has %d ways by mail, want one", name, ways)
		}
		if !exists(name) || r.mailedAs != "" && !exists(r.mailedAs) {
			t.Errorf("the row of %s names a field that does not exist", name)
		}
	}
}

func TestADispatchWithoutAFrameHasNoRoute(t *testing.T) {
	if routeOf(nil).dispatched != nil || routeOf(&wire.Frame{}).linked != nil {
		t.Error("an empty frame has a handler")
	}
}
