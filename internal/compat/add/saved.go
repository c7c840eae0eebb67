package main

import (
	"archive/zip"
	"bytes"
	"context"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/demes-chat/demes/internal/compat/sample"
)

// saved has a backup, and the state that a profile stores beside the logs of its chats. Ann is the
// backup's owner. Her join of Cy's chat waits, because Cy is offline.
func saved(s *stage) {
	ann, bo, cy := s.add("Ann"), s.add("Bo"), s.add("Cy")
	s.Invite = cy.invite(begin("Club", cy), false)
	cy.stop()
	garden := begin("Garden", ann, bo)
	first := ann.sendText(garden, "The beans are up")
	bo.call("PATCH", garden.message("messages", bo.sendText(garden, "Water the peeas")), body{"text": "Water the peas"})
	ann.call("DELETE", garden.message("messages", ann.sendText(garden, "Wrong chat")), nil)
	bo.react(garden, first, "🌱")
	filesAndPolls(garden, ann, bo)
	if s.release.Format > 3 {
		plansAndImports(garden, ann, bo)
	}
	if s.release.Format > 5 {
		settingsAndPast(garden, ann)
	}
	ann.sendText(garden, "That is all")
	awaitAgreement(garden, ann, bo)
	ann.backUp()
	if s.release.Format > 3 {
		ann.call("POST", "/joins", body{"link": s.Invite})
	}
	bo.stop()
	ann.stop()
	s.addToSample(ann, bo, cy)
}

const firstExport = "13/02/2020, 09:15 - Ann: Shall we rent a plot?\n13/02/2020, 09:16 - Bo: Yes, by the river\n"

// plansAndImports adds what the third release did not have.
func plansAndImports(c chat, ann, bo *node) {
	ann.write(c, body{"text": "Time to harvest", "send_at": time.Now().Add(7 * 24 * time.Hour).UTC()})
	ann.call("PATCH", c.at("/desk"), body{"folder": "Home"})
	ann.write(c, body{"text": "geo:52.5163,13.3777"})
	bo.write(c, body{"text": "Sow in March", "forwarded": true})
	bo.write(c, body{"text": "See https://seeds.example/beans", "link_preview": body{"url": "https://seeds.example/beans", "title": "Beans"}})
	ann.importChat(c, false, firstExport)
	bo.importChat(c, true, "14/03/2021, 10:00 - Bo: rows.txt (file attached)\n14/03/2021, 10:05 - Ann: Three rows will do\n")
	until("Ann has Bo's import", func() bool {
		all := field[[]fields](ann.call("GET", c.at("/imports"), nil), "imports")
		return len(all) == 2 && field[int](all[0], "messages") > 0 && field[int](all[1], "messages") > 0
	})
}

// settingsAndPast adds what the fifth release did not have: two settings, an import that repeats another, the tombstone
// of an import, and the user's name in the past.
func settingsAndPast(c chat, ann *node) {
	ann.call("PATCH", string(c), body{"settings": body{"history": true}})
	ann.call("PATCH", string(c), body{"web_app": "https://app.example/"})
	ann.importChat(c, false, firstExport+"15/02/2020, 18:00 - Annie: I have signed\n")
	mistake := ann.importChat(c, false, "01/01/2019, 00:01 - Di: Happy new year\n13/01/2019, 08:00 - Ann: To you too\n")
	ann.call("DELETE", c.message("imports", mistake), nil)
	ann.call("PATCH", c.at("/desk"), body{"past_name": "Annie"})
}

// importChat imports a WhatsApp export, with the file rows.txt if the text names it. It returns the import's id.
func (n *node) importChat(c chat, share bool, text string) string {
	files := map[string]string{"_chat.txt": text}
	if strings.Contains(text, "rows.txt") {
		files["rows.txt"] = "beans, peas, lettuce\n"
		n.stage.Sent["rows.txt"] = []byte(files["rows.txt"])
	}
	var export bytes.Buffer
	archive := zip.NewWriter(&export)
	for name, content := range files {
		file, err := archive.Create(name)
		check("begin a file of the export", err)
		_, err = io.WriteString(file, content)
		check("write a file of the export", err)
	}
	check("finish the export", archive.Close())
	query := url.Values{}
	if share {
		query.Set("share", "true")
	}
	imported, err := n.api.Import(context.Background(), strings.TrimPrefix(string(c), "/chats/"), query, int64(export.Len()), &export)
	check("import a chat", err)
	return imported.ID
}

// backUp puts a backup of the node into the sample.
func (n *node) backUp() {
	file, err := n.api.Backup(context.Background(), map[string]string{"passphrase": sample.Passphrase})
	check("begin a backup", err)
	defer file.Close()
	n.stage.Backup, err = io.ReadAll(file)
	check("read the backup", err)
}

// recordPlansAndImports adds to a profile of the sample what the node shows beside its chats' messages.
func (n *node) recordPlansAndImports(p *sample.Profile) {
	p.Joins = n.call("GET", "/joins", nil)["joins"]
	p.Scheduled, p.Imports, p.Imported, p.Past = fields{}, fields{}, fields{}, fields{}
	for id := range p.Messages {
		c := chat("/chats/" + id)
		p.Scheduled[id] = n.call("GET", c.at("/scheduled"), nil)["messages"]
		if n.stage.release.Format > 5 {
			p.Past[id] = n.call("GET", c.at("/past?limit=100"), nil)["messages"]
		}
		imports := n.call("GET", c.at("/imports"), nil)
		p.Imports[id] = imports["imports"]
		for _, one := range field[[]fields](imports, "imports") {
			importID := field[string](one, "id")
			p.Imported[importID] = n.call("GET", c.message("imports", importID)+"/messages", nil)["messages"]
		}
	}
}
