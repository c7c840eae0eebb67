package profile

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
)

func TestNewerAccountFileAsksForAnUpdate(t *testing.T) {
	for _, content := range []string{`{"version":2}`, `{"chats":{"in":"another form"},"version":2}`} {
		if _, err := parseExport([]byte(content)); err == nil || !strings.Contains(err.(*demes.Error).Detail, "Update DeMes") {
			t.Errorf("%s: %v, want the advice to update", content, err)
		}
	}
}

func TestLargeChatOfTheFirstReleaseKeepsWhoCanBeReached(t *testing.T) {
	var members []string
	for i := range MaxReturnContacts + 1 {
		members = append(members, fmt.Sprintf(`{"device":%q,"name":"Bo"}`, demes.DeviceID{byte(i + 1)}))
	}
	members = append(members, fmt.Sprintf(`{"device":%q,"name":"Cy","addresses":["/ip4/192.0.2.1/tcp/1"]}`, demes.DeviceID{99}))
	b, err := parseExport(fmt.Appendf(nil, `{"version":1,"seed":%q,"name":"Ann","chats":[{"id":%q,"title":"Ducks","members":[%s]}]}`,
		base64.StdEncoding.EncodeToString(make([]byte, 32)), demes.ChatID{1}, strings.Join(members, ",")))
	if err != nil {
		t.Fatal(err)
	}
	if got := b.Chats[0].Contacts; len(got) != MaxReturnContacts || got[0].Name != "Cy" {
		t.Errorf("%d contacts, and the first is %s; want %d, and Cy", len(got), got[0].Name, MaxReturnContacts)
	}
}
