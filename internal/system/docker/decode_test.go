package docker

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

// sparse has the nulls, empty values and zero times that daemons send. Its labels are inherited from an image that Compose has built.
var sparse = `{"Id":"` + strings.Repeat("a", 64) + `","Name":"/a","Mounts":null,
"State":{"Status":"running","FinishedAt":"0001-01-01T00:00:00Z","Health":{"Status":"starting","Log":null}},
"Config":{"Labels":{"com.docker.compose.project":"shop","com.docker.compose.service":"web"},"Healthcheck":{"Test":["CMD","true"]}},
"HostConfig":{"RestartPolicy":{"Name":""}},"NetworkSettings":{"Ports":{"80/tcp":null,"81/tcp":[{"HostIp":"::","HostPort":""}]}}}`

func TestMissingValuesGetDockersDefaults(t *testing.T) {
	got, err := decodeContainer([]byte(sparse))
	want := Container{ID: strings.Repeat("a", 64), Name: "a", Status: Up, RestartPolicy: "no", Health: Starting,
		HealthCheck: HealthCheck{Interval: 30 * time.Second, Timeout: 30 * time.Second, Retries: 3}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func FuzzResponse(f *testing.F) {
	f.Add("HTTP/1.0 200 OK\r\nApi-Version: 1.41\r\n\r\n" + sparse)
	f.Add("HTTP/1.1 200 OK\r\n\r\n[" + sparse + "]")
	f.Add("HTTP/1.0 404 Not Found\r\n\r\n{}")
	f.Fuzz(func(t *testing.T, response string) {
		body, err := bodyOf([]byte(response))
		if err != nil {
			return
		}
		ids, err := decodeList(body)
		if err != nil && ids != nil {
			t.Errorf("%q comes with %v", ids, err)
		}
		c, err := decodeContainer(body)
		if err == nil {
			ids = append(ids, c.ID)
		}
		for _, id := range ids {
			if id == "" || strings.ContainsAny(id, "/?%.- \r\n") {
				t.Errorf("the id %q would change a request", id)
			}
		}
	})
}
