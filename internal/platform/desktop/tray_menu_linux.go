//go:build !android

package desktop

import (
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"
)

const (
	menuInterface = "com.canonical.dbusmenu"
	menuPath      = itemPath + "/menu"
	rootID        = int32(0)
	// maxMenuItems counts the chats, Open, the separator and Quit.
	maxMenuItems = MaxTrayChats + 3
)

// menuItem is an entry of the tray's menu.
type menuItem struct {
	id         int32
	properties properties
	click      func() // nil for the root and the separator
}

// menu returns the root followed by the items, and the revision. The items get new ids in each revision: so panels
// cache no label, and a click in an outdated menu opens no other chat.
func (t *tray) menu() (items []menuItem, revision uint32) {
	view, revision := t.current()
	items = []menuItem{{id: rootID, properties: properties{"children-display": dbus.MakeVariant("submenu")}}}
	add := func(values properties, click func()) {
		items = append(items, menuItem{int32(revision)*maxMenuItems + int32(len(items)), values, click})
	}
	labelled := func(label string) properties {
		return properties{"label": dbus.MakeVariant(strings.ReplaceAll(label, "_", "__"))} // one would mark a shortcut
	}
	add(labelled(view.Open), func() { t.do.Open("") })
	for _, chat := range view.Chats {
		add(labelled(chat.Label), func() { t.do.Open(chat.ID) })
	}
	add(properties{"type": dbus.MakeVariant("separator")}, nil)
	add(labelled(view.Quit), t.do.Quit)
	return items, revision
}

// find returns the item with an id, or the zero value.
func (t *tray) find(id int32) menuItem {
	items, _ := t.menu()
	if at := slices.IndexFunc(items, func(item menuItem) bool { return item.id == id }); at >= 0 {
		return items[at]
	}
	return menuItem{}
}

// These are the structures of the menu's interface.
type (
	menuLayout struct {
		ID         int32
		Properties properties
		Children   []dbus.Variant
	}
	menuProperties struct {
		ID         int32
		Properties properties
	}
	menuEvent struct {
		ID   int32
		Name string
		Data dbus.Variant
		Time uint32
	}
)

// exportMenu publishes the menu. It always returns all properties of an item, which the interface allows.
func (t *tray) exportMenu() error {
	return busObject{
		path: menuPath, name: menuInterface, signals: `<signal name="LayoutUpdated"><arg type="u"/><arg type="i"/></signal>`,
		methods: map[string]any{
			"GetLayout": t.getLayout, "GetGroupProperties": t.getGroupProperties, "Event": t.handleEvent, "EventGroup": t.handleEvents,
			"AboutToShow":      func(int32) (needsUpdate bool, _ *dbus.Error) { return false, nil },
			"AboutToShowGroup": func([]int32) (needUpdates, unknown []int32, _ *dbus.Error) { return nil, nil, nil },
		},
		properties: func() properties {
			return properties{
				"Version": dbus.MakeVariant(uint32(3)), "Status": dbus.MakeVariant("normal"),
				"TextDirection": dbus.MakeVariant("ltr"), "IconThemePath": dbus.MakeVariant([]string{}),
			}
		},
	}.export(t.bus)
}

func (t *tray) getLayout(parent, depth int32, _ []string) (uint32, menuLayout, *dbus.Error) {
	items, revision := t.menu()
	layout := menuLayout{ID: parent, Properties: t.find(parent).properties}
	if parent == rootID && depth != 0 {
		for _, item := range items[1:] {
			layout.Children = append(layout.Children, dbus.MakeVariant(menuLayout{ID: item.id, Properties: item.properties}))
		}
	}
	return revision, layout, nil
}

func (t *tray) getGroupProperties(ids []int32, _ []string) (found []menuProperties, _ *dbus.Error) {
	items, _ := t.menu()
	for _, item := range items {
		if len(ids) == 0 || slices.Contains(ids, item.id) {
			found = append(found, menuProperties{item.id, item.properties})
		}
	}
	return found, nil
}

func (t *tray) handleEvent(id int32, name string, _ dbus.Variant, _ uint32) *dbus.Error {
	if click := t.find(id).click; name == "clicked" && click != nil {
		go click() // the panel waits for the answer
	}
	return nil
}

func (t *tray) handleEvents(events []menuEvent) (unknown []int32, _ *dbus.Error) {
	for _, e := range events {
		_ = t.handleEvent(e.ID, e.Name, e.Data, e.Time)
	}
	return nil, nil
}
