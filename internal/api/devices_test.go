package api

import (
	"net/http"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/demes-chat/demes"
	"github.com/demes-chat/demes/internal/node"
	"github.com/demes-chat/demes/internal/node/nodetest"
)

func TestDevicesAreAddedConfirmedAndRevoked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := nodetest.ForTest(t)
		ann, laptop := w.Add("Ann"), w.Add("Somebody", func(c *node.Config) { c.DeviceName = "laptop" })
		s, _ := withLock(t, ann, "")
		fresh, _ := withLock(t, laptop, "")
		started(t, s)
		path, second := "account/devices", laptop.DeviceID.String()
		refused(t, s, 404, demes.CodeUnknownDevice, ask{method: http.MethodPost, path: path + "/confirm", body: `{"code":"123456"}`})
		var made demes.InviteView
		want(t, s, 201, ask{method: http.MethodPost, path: path}, &made)
		if made.QRSVG == "" || made.ExpiresAt.IsZero() {
			t.Errorf("a device link: %+v", made)
		}
		restore := ask{method: http.MethodPost, path: "account/restore", body: `{"link":"` + made.Link + `"}`}
		var restored demes.RestoreView
		want(t, fresh, 200, restore, &restored)
		var devices demes.DevicesView
		want(t, s, 200, ask{path: path}, &devices)
		if len(devices.Devices) != 1 || !devices.Devices[0].This || devices.Pending == nil || devices.Pending.Code != restored.Code {
			t.Errorf("devices: %+v; the new one shows %+v", devices, restored)
		}
		refused(t, s, 403, demes.CodeRefused, ask{method: http.MethodPost, path: path + "/confirm", body: `{"code":""}`})
		want(t, s, 200, ask{method: http.MethodPost, path: path + "/confirm", body: `{"code":"` + restored.Code + `"}`}, nil)
		want(t, fresh, 200, restore, &restored)
		if !restored.Done || laptop.AccountID != ann.AccountID {
			t.Errorf("once it is confirmed, the new device says %+v", restored)
		}
		rest()
		want(t, s, 200, ask{path: path}, &devices)
		if len(devices.Devices) != 2 {
			t.Errorf("devices once it is confirmed: %+v", devices)
		}
		want(t, s, 200, ask{method: http.MethodPatch, path: path + "/" + second, body: `{"name":"tower"}`}, &devices)
		if !slices.ContainsFunc(devices.Devices, func(d demes.DeviceView) bool { return d.Device == second && d.Name == "tower" }) {
			t.Errorf("devices once it is renamed: %+v", devices)
		}
		for _, unknown := range []string{"nobody", stranger} {
			refused(t, s, 404, demes.CodeUnknownDevice, ask{method: http.MethodPatch, path: path + "/" + unknown, body: `{"name":"tower"}`})
			refused(t, s, 404, demes.CodeUnknownDevice, ask{method: http.MethodDelete, path: path + "/" + unknown})
		}
		want(t, s, 200, ask{method: http.MethodDelete, path: path + "/" + second}, &devices)
		rest()
		refused(t, s, 404, demes.CodeUnknownDevice, ask{method: http.MethodDelete, path: path + "/" + second})
		before := ann.DeviceID
		want(t, s, 200, ask{method: http.MethodPost, path: path + "/renew"}, nil)
		if ann.DeviceID == before {
			t.Error("the renewed device has its old id")
		}
	})
}
