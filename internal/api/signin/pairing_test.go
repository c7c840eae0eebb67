package signin

import "testing"

func TestACodeIsReadHoweverItIsTyped(t *testing.T) {
	if got := asTyped("oIl۷ – ٣ab9"); got != "01173AB9" {
		t.Errorf("a typed code is read as %s", got)
	}
}
