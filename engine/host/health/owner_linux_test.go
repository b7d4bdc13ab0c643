package health

import "testing"

func FuzzParseListener(f *testing.F) {
	f.Add(append(make([]byte, messageSize), 5, 0, attrV6Only, 0, 1, 0, 0, 0, 12, 0, attrCgroupID, 0, 1))
	f.Fuzz(func(t *testing.T, data []byte) {
		if l := parseListener(data); l.address.IsValid() != (len(data) >= messageSize) {
			t.Errorf("%d bytes give %v", len(data), l)
		}
	})
}
