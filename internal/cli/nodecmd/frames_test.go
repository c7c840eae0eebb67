package nodecmd

import "testing"

func TestFieldsOfAFrameAreOneLine(t *testing.T) {
	const (
		id     = "aok67hxf6c4slvmpziqscy45r7m3iclb7i5igiodf5uwycb46wyq"
		fields = `{"chat":"` + id + `","line":17652395295644271064,"status":{"online":["` + id + `"],"head":{"signature":{"bytes":64}}}}`
	)
	for all, want := range map[bool]string{
		false: "line=17652395295644271064 status={online=[aok67hxf] head={signature=<64 bytes>}}",
		true:  "chat=" + id + " line=17652395295644271064 status={online=[" + id + "] head={signature=<64 bytes>}}",
	} {
		if got := fieldsText([]byte(fields), all); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
