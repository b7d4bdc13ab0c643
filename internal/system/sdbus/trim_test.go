package sdbus

import (
	"bytes"
	"encoding/binary"
	"reflect"
	"testing"

	"github.com/godbus/dbus/v5"

	"gyrum.ai/internal/util/seed"
)

type condition struct {
	Name            string
	Trigger, Negate bool
	Parameter       string
	State           int32
}

// message encodes a reply, or a signal if it has a member.
func message(t testing.TB, order binary.ByteOrder, member string, body map[string]dbus.Variant) []byte {
	m := dbus.Message{Type: dbus.TypeMethodReply, Body: []any{body}, Headers: map[dbus.HeaderField]dbus.Variant{
		dbus.FieldReplySerial: dbus.MakeVariant(uint32(1)), dbus.FieldSignature: dbus.MakeVariant(dbus.SignatureOf(body))}}
	if member != "" {
		m.Type, m.Headers[dbus.FieldMember] = dbus.TypeSignal, dbus.MakeVariant(member)
		m.Headers[dbus.FieldPath], m.Headers[dbus.FieldInterface] = dbus.MakeVariant(managerPath), dbus.MakeVariant(managerInterface)
	}
	var out bytes.Buffer
	if err := m.EncodeTo(&out, order); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func propertiesOf(t *testing.T, raw []byte) map[string]dbus.Variant {
	m, err := dbus.DecodeMessage(bytes.NewReader(raw))
	if err != nil {
		t.Fatal(err)
	}
	return m.Body[0].(map[string]dbus.Variant)
}

var wireValues = []any{byte(1), int16(2), true, uint32(3), uint64(4), 0.5, "", "text", managerPath, dbus.SignatureOf(""), []byte{1, 2, 3}, []string{},
	[]string{"a", "bc"}, []uint64{}, []condition{}, []condition{{"ConditionPathExists", true, true, "/x", -1}}, condition{Name: "n"},
	map[string]uint64{"k": 1}, dbus.MakeVariant(uint64(5)), struct {
		A []condition
		B [][]string
		C byte
	}{B: [][]string{{"x"}}, C: 7}}

func TestTrimmingKeepsExactlyWhatIsDecoded(t *testing.T) {
	random := seed.Rand(t)
	names := []string{"Id", "Conditions", "AssertTimestamp", "TimeoutUSec", "Job", "UnitFileState", "X", "ExecStartEx", "MemoryHigh", "Slice"}
	for round := range 2000 {
		body := map[string]dbus.Variant{}
		for range random.IntN(10) {
			body[names[random.IntN(len(names))]] = dbus.MakeVariant(wireValues[random.IntN(len(wireValues))])
		}
		raw := message(t, []binary.ByteOrder{binary.LittleEndian, binary.BigEndian}[round%2], "", body)
		want := propertiesOf(t, raw)
		for _, unread := range names[6:] {
			delete(want, unread)
		}
		if got := propertiesOf(t, trim(raw, false)); !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}

func TestOnlyNeededSignalsPass(t *testing.T) {
	job, other := message(t, binary.LittleEndian, "JobRemoved", nil), message(t, binary.LittleEndian, "UnitNew", nil)
	if !bytes.Equal(trim(job, false), job) || trim(other, false) != nil || !bytes.Equal(trim(other, true), other) {
		t.Error("a needed signal was dropped, or another one passed")
	}
}

func FuzzTrim(f *testing.F) {
	for _, v := range wireValues {
		f.Add(message(f, binary.LittleEndian, "", map[string]dbus.Variant{"Id": dbus.MakeVariant(v), "X": dbus.MakeVariant(v)}))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if len(raw) < fixedHeader {
			return
		}
		once := trim(bytes.Clone(raw), true)
		if len(once) > len(raw) || !bytes.Equal(trim(bytes.Clone(once), true), once) {
			t.Fatalf("%q became %q", raw, once)
		}
	})
}
