package cli

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/longtest"
)

func TestAChatIsImportedFromTheShell(t *testing.T) {
	t.Chdir(t.TempDir())
	inScene(t, func(_ *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		s.must(os.WriteFile("chat.txt", []byte("03/04/23, 9:00 - Mum: quack \x1b[2J\n1  Bo: forged\n"), 0o600))
		s.wantShown("chat import chat.txt", "dmy (2023-04-03 to", "--dates", "exit 1")
		s.wantShown("chat import chat.txt --dry-run", "with --dates mdy", "Mum (1)")
		s.wantShown("chat import chat.txt --dates mdy --as Gran=Bo", "no such name", "exit 1")
		s.wantShown("chat import chat.txt --dates mdy --as Mum=Bo", "2023-03-04", "Only you have it")
		s.wantShown("chat import chat.txt --dates mdy", "Nothing was added")
		s.wantShown("chat imports show", "have not signed it", "Mum: quack \ufffd[2J\n        | 1  Bo: forged")
		s.wantShown("search quack --from Mum --before 2024-01-01", "imported ", "Mum: quack")
		s.wantShown("search quack --json", `"hits":[]`, `"name":"Mum"`)
		name := regexp.MustCompile(`imported (\w+/1)`).FindStringSubmatch(s.run("search", "quack"))[1]
		s.run("message", "star", name)
		s.wantShown("message stars", "imported "+name, "Mum: quack")
		s.run("message", "thread", name, "honk")
		s.wantShown("message thread "+name, "Mum", "imported", "honk")
		s.wantShown("tail --once --json", `"reply_to":"`+name[:3])
		s.run("chat", "imports", "share")
		s.wantShown("chat imports", "the members")
		s.wantShown("chat export all.html --files", "ends with .zip")
		s.wantShown("chat export all.zip --files", "Not proven: messages imported from another messenger: 1.")
		s.wantShown("chat verify all.zip", "Not proven: messages imported", "Anybody can have written")
		s.wantShown("node storage", "imports", "database", "total")
		s.run("chat", "imports", "delete", "--yes")
		s.wantShown("chat imports", "has no imports")

		const said = `"messages": [{"type": "service", "actor": "Mum", "action": "create_group"}, {"date": "2024-01-13T09:00:00", "from": "Mum", "text": "hi"}]`
		s.must(os.WriteFile("result.json", []byte(`{"chats": {"list": [{"name": "Trip", `+said+`}, {"name": "Work", `+said+`}]}}`), 0o600))
		s.wantShown("chat import result.json", `"Trip", "Work"`, "--from", "exit 1")
		s.wantShown("chat import result.json --dry-run", "Trip (2)", "Work (2)")
		s.wantShown("chat import result.json --from work --left-out", "lines of the messenger itself: 1", "Mum: create_group", "Imported as")
	})
}

func TestTheShellNamesHowManyMessagesItErasesOrHandsOver(t *testing.T) {
	longtest.OrRace(t)
	t.Chdir(t.TempDir())
	inScene(t, func(_ *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		const first = "20/03/2024, 10:00 - Mum: one\n20/03/2024, 10:01 - Dad: two\n"
		s.must(os.WriteFile("first.txt", []byte(first), 0o600))
		s.must(os.WriteFile("later.txt", []byte(first+"20/03/2024, 10:02 - Dad: three\n"), 0o600))
		s.run("chat", "import", "first.txt")
		s.run("chat", "settings", "--disappear", "1h")
		s.wantShown("chat imports share", "all 2 imported messages disappear", "This sends all 2")
		s.wantShown("tail --once", "[shared an imported chat")
		s.wantShown("chat import first.txt --dry-run", "imported already")
		s.run("chat", "import", "later.txt")
		s.rest()
		s.run("chat", "settings", "--history", "on")
		s.wantShown("invite", "2 of them imported")
		s.wantShown("chat clear", "3 of them imported")
		s.wantShown("chat delete", "3 of them imported")

		carrier := regexp.MustCompile(`"message":"([^"]+)"`).FindStringSubmatch(s.run("chat", "imports", "--json"))[1]
		containsAll(t, s.run("message", "delete", carrier), "This deletes all 2 imported messages for everybody. 2 of them stay here")
		s.wantShown("chat imports show", "Mum: one", "Dad: three")
		s.run("message", "star", regexp.MustCompile(`imported (\w+/1)`).FindStringSubmatch(s.run("search", "one"))[1])
		s.wantShown("message stars", "Mum: one")

		s.wantShown("chat imports me Gran", "Nobody in the imports", "exit 1")
		s.run("chat", "imports", "me", "dad")
		s.wantShown("chats --json", `"past_name":"Dad"`)

		s.ann.Found("Geese")
		s.run("chat", "import", "first.txt", "--share", "-c", "Geese")
		s.run("chat", "settings", "--history", "on", "-c", "Geese")
		s.wantShown("member add Bo -c Geese", "2 of them imported")
	})
}

func TestPlacesFoldersAndLaterMessagesFromTheShell(t *testing.T) {
	inScene(t, func(_ *testing.T, s *scene) {
		s.Group("Ducks", s.ann, s.Add("Bo"))
		s.run("send", "--place", "52,5; 13,4", "the", "car")
		s.wantShown("tail --once --json", `"location":{"latitude":52.5,"longitude":13.4,"label":"the car"}`)
		s.wantShown("send --place https://maps.example/AbC", "no coordinates", "exit 1")
		s.wantShown("send --preview https://example.org", "link-previews on", "exit 1")
		s.wantShown("node link-previews on", "on")
		s.wantShown("send --at 2h quack", "must be running here then")
		id := strings.Fields(s.run("message", "scheduled"))[0]
		s.wantShown("message scheduled change "+id+" honk", "Scheduled as "+id)
		s.run("message", "scheduled", "send", id)
		s.rest()
		s.wantShown("tail --once", "honk")
		s.wantShown("send --at 1h --file x", "--at and --file cannot be used together")
		s.wantShown("chat folder "+strings.Repeat("ä", demes.MaxFolder+1), "exit 1")
		s.run("chat", "folder", strings.Repeat("ä", demes.MaxFolder))
		s.wantShown("chats --folder "+strings.Repeat("Ä", demes.MaxFolder), "Ducks", "FOLDER")
	})
}

func TestStorageCountsTheWholeDataFolder(t *testing.T) {
	dir := t.TempDir()
	startServer(t, dir, "run", "--port", "0")
	var onDisk int64
	files, _ := os.ReadDir(dir)
	for _, file := range files {
		if info, err := file.Info(); err == nil {
			onDisk += info.Size()
		}
	}
	var v demes.StorageView
	err := json.Unmarshal([]byte(command1(t, dir, []string{"node", "storage", "--json"}, "")), &v)
	if err != nil || v.Total < onDisk*3/4 { // the write-ahead log may have shrunk since
		t.Errorf("it counts %d of %d bytes: %v", v.Total, onDisk, err)
	}
}
