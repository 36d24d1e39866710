// Runs etcd's robustness validators on histories. Each line of the standard input is one history,
// and each line of the standard output is its result. Diagnostics go to the standard error.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
	"go.uber.org/zap"

	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
)

type job struct {
	Name    string
	LimitMs int64
	// Operations of one stream are in order and do not overlap.
	Operations []struct {
		Stream       int
		Call, Return int64
		Input        model.EtcdRequest
		Output       model.MaybeEtcdResponse
	}
	Watches []model.WatchOperation
	Applied []model.EtcdRequest
}

type result struct {
	Validator string
	validate.Result
}

// judge returns the first result that is not a success, or else the last one.
func judge(logger *zap.Logger, j job) (found result) {
	defer func() {
		if problem := recover(); problem != nil {
			found = result{"validator", validate.Result{Status: "Panic", Message: fmt.Sprint(problem)}}
		}
	}()
	client := report.ClientReport{Watch: j.Watches}
	for _, op := range j.Operations {
		client.KeyValue = append(client.KeyValue, porcupine.Operation{
			ClientId: op.Stream, Call: op.Call, Return: op.Return,
			Input: op.Input, Output: op.Output, Metadata: op.Output,
		})
	}
	limit := time.Duration(j.LimitMs) * time.Millisecond
	all := validate.ValidateAndReturnVisualize(logger, validate.Config{}, []report.ClientReport{client}, j.Applied, limit)
	if linear := all.Linearization; linear.Status == validate.Failure {
		if err := porcupine.VisualizePath(linear.Model, linear.Info, j.Name+".html"); err != nil {
			log.Print(err)
		}
	}
	for _, found = range []result{
		{"assumptions", all.Assumptions},
		{"linearization", all.Linearization.Result},
		{"watch", all.Watch},
		{"serializable", all.Serializable},
	} {
		if found.Status != validate.Success {
			break
		}
	}
	return found
}

func main() {
	jobs, results := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	jobs.DisallowUnknownFields()
	// The validators print differences to the standard output.
	os.Stdout = os.Stderr
	logger := zap.NewExample(zap.IncreaseLevel(zap.ErrorLevel))
	for {
		var j job
		if err := jobs.Decode(&j); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := results.Encode(judge(logger.With(zap.String("history", j.Name)), j)); err != nil {
			log.Fatal(err)
		}
	}
}
