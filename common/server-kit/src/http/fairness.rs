//! Shares a server fairly between its connections, however many requests a client pipelines.
//!
//! hyper handles up to 16 pipelined requests before any other task runs. With hundreds of clients that each pipeline
//! thousands of requests, purchases would take over a second and delayed heartbeats would cause elections. So a
//! connection handles one request each time its task is polled, and its further requests wait in a server-wide queue
//! that releases one at a time. Without that queue, each of a purchase's many steps would wait for all these
//! connections.

use std::{
    future::poll_fn,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use futures::{FutureExt, future::Either};
use hyper::{Request, body::Incoming, service::Service};
use tokio::{sync::Mutex, task::yield_now, time::timeout};

/// The longest time that a pipelined request waits in the queue, so that a client that pipelines two requests is not
/// held up by clients that pipeline thousands.
const LONGEST_WAIT: Duration = Duration::from_secs(1);

/// The server-wide queue in which connections with pipelined requests wait for their turn.
pub(super) type Queue = Arc<Mutex<()>>;

/// Limits one connection to one request per poll of its task, so that pipelining cannot starve other connections.
#[derive(Debug, Clone)]
pub(super) struct ConnectionFairness {
    queue: Queue,
    /// Whether the connection has already produced a response during the current poll of its task.
    has_answered: Arc<AtomicBool>,
}

impl ConnectionFairness {
    pub fn new(queue: &Queue) -> Self {
        Self { queue: queue.clone(), has_answered: Arc::default() }
    }

    /// Passes `request` to `service`. If the connection has already produced a response during the current poll of its
    /// task, the request first waits for other tasks to run.
    pub fn answer<S>(
        &self,
        service: &S,
        request: Request<Incoming>,
    ) -> impl Future<Output = Result<S::Response, S::Error>> + Send + use<S>
    where
        S: Service<Request<Incoming>, Future: Send> + Clone + Send,
    {
        let has_answered = self.has_answered.clone();
        let answering = if has_answered.load(Relaxed) {
            let queue = self.queue.clone();
            let service = service.clone();
            // Boxed because few requests wait, and otherwise every request's future would need room for this one.
            Either::Right(Box::pin(async move {
                let _ = timeout(LONGEST_WAIT, let_others_run(queue)).await;
                service.call(request).await
            }))
        } else {
            Either::Left(service.call(request))
        };
        answering.inspect(move |_| has_answered.store(true, Relaxed))
    }

    /// Runs `connection` to completion, and resets its allowance of one response at each poll.
    pub async fn drive<C: Future>(&self, connection: C) -> C::Output {
        let mut connection = pin!(connection);
        poll_fn(|cx| {
            self.has_answered.store(false, Relaxed);
            connection.as_mut().poll(cx)
        })
        .await
    }
}

async fn let_others_run(queue: Queue) {
    let _first = queue.lock().await;
    yield_now().await;
}

#[cfg(test)]
mod tests {
    use std::{convert::Infallible, sync::atomic::AtomicUsize};

    use futures::future::{join_all, ready};
    use hyper::{Response, server::conn::http1, service::service_fn};
    use hyper_util::rt::TokioIo;
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(60);

    /// Sends `count` requests at once and returns all that is answered. Each answer is counted in `answers`.
    async fn ask(queue: Queue, count: usize, answers: Arc<AtomicUsize>) -> String {
        let (mut client, server) = duplex(4096);
        let fairness = ConnectionFairness::new(&queue);
        let service = service_fn(move |_| {
            answers.fetch_add(1, Relaxed);
            ready(Ok::<_, Infallible>(Response::new(String::new())))
        });
        let shared = fairness.clone();
        let service = service_fn(move |request| shared.answer(&service, request));
        let connection = http1::Builder::new().serve_connection(TokioIo::new(server), service);
        tokio::spawn(async move { fairness.drive(connection).await });
        let requests = "GET / HTTP/1.1\r\nhost: x\r\n\r\n".repeat(count - 1);
        let last = "GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
        client.write_all((requests + last).as_bytes()).await.expect("the connection is open");
        let mut answer = String::new();
        timeout(TIMEOUT, client.read_to_string(&mut answer)).await.expect("in time").expect("whole answers");
        answer
    }

    #[tokio::test]
    async fn clients_that_send_many_requests_at_once_do_not_hold_up_others() {
        const CLIENTS: usize = 20;
        const EACH: usize = 40;
        const STEPS: usize = 10;
        let (queue, answers) = (Queue::default(), Arc::new(AtomicUsize::new(0)));
        let clients = (0..CLIENTS).map(|_| ask(queue.clone(), EACH, answers.clone()));
        let other = async {
            while answers.load(Relaxed) == 0 {
                yield_now().await;
            }
            for _ in 0..STEPS {
                yield_now().await;
            }
            answers.load(Relaxed)
        };
        let (answered, meanwhile) = tokio::join!(join_all(clients), other);
        assert!(answered.iter().all(|answer| answer.matches("HTTP/1.1 200 OK").count() == EACH), "{answered:?}");
        // The first of each client, and one more in each step.
        assert!(meanwhile <= CLIENTS + STEPS + 1, "{meanwhile} answers while another task took {STEPS} steps");
    }

    #[tokio::test]
    async fn a_client_that_sends_two_requests_at_once_does_not_wait_for_the_whole_queue() {
        let queue = Queue::default();
        let _others = queue.lock().await;
        let answer = ask(queue.clone(), 2, Arc::default()).await;
        assert_eq!(answer.matches("HTTP/1.1 200 OK").count(), 2, "{answer}");
    }
}
