//! Reads take turns, fail over, and join lists that arrive in parts.

use super::*;

#[tokio::test]
async fn reads_take_turns_and_fail_over() {
    let mode = Arc::new(AtomicU64::new(0));
    let replica = |id| {
        let mode = mode.clone();
        FakeReplica::start(id, move |request| match (request, mode.load(Ordering::SeqCst)) {
            (Control(Request::Status), _) => Reply::status(id, 1, None),
            (_, 1) if id == 1 => refused(Refusal::Unavailable("not there yet".into())),
            (_, 2) if id == 1 => Reply::Close,
            (_, 3) if id == 1 => Reply::Silence,
            (_, 4) => refused(Refusal::Invalid("no".into())),
            _ => Reply::one(v2::Response::Read { revision: 5, data: Data::Item(Some(item(id))), last: true }),
        })
    };
    let (one, two) = (replica(1).await, replica(2).await);
    let catalog = CatalogClient::new(options(&[&one, &two]));
    until(|| catalog.is_live(1) && catalog.is_live(2)).await;
    let read = |named| catalog.read_v2(named, &ReadScope::Item(1), ReadAt::AtLeast(5), within(20.0));
    let mut served = [0; 3];
    for _ in 0..10 {
        let answer = read(None).await.unwrap();
        assert_eq!((answer.revision, answer.data), (5, Data::Item(Some(item(answer.replica)))));
        served[answer.replica as usize] += 1;
    }
    assert_eq!(served, [0, 5, 5]);
    let past_stock = ReadScope::PastStock(v2::PastStockQuery::new(0, 0, 1));
    for _ in 0..2 {
        let page = catalog.read_v2(None, &past_stock, ReadAt::AtLeast(5), within(20.0)).await.unwrap();
        assert_eq!(page.replica, 1, "the pages of a report stay with one replica");
    }
    for failing in 1..=3 {
        mode.store(failing, Ordering::SeqCst);
        for _ in 0..2 {
            assert_eq!(read(None).await.unwrap().replica, 2);
        }
    }
    mode.store(1, Ordering::SeqCst);
    until(|| catalog.is_live(1)).await;
    assert_eq!(read(Some(1)).await, Err(Error::Refused(Refusal::Unavailable("not there yet".into()))));
    assert_eq!(read(Some(2)).await.unwrap().replica, 2);
    assert!(matches!(read(Some(3)).await, Err(Error::Refused(Refusal::Invalid(_)))));
    mode.store(4, Ordering::SeqCst);
    assert_eq!(read(None).await, Err(Error::Refused(Refusal::Invalid("no".into()))));
}

#[tokio::test]
async fn lists_can_be_read_whole_or_in_parts() {
    const PARTS: u64 = 40;
    let replica = FakeReplica::start(1, |request| match request {
        Control(Request::Status) => Reply::status(1, 1, None),
        Read { scope: ReadScope::Item(_), .. } => {
            Reply::one(v2::Response::Read { revision: 5, data: Data::Item(None), last: true })
        }
        _ => Reply::Answer((0..PARTS).map(|part| items(part * 1000, part * 1000 + 1000, part == PARTS - 1)).collect()),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&replica]));
    let all = ReadScope::Items(v2::ItemQuery::default());
    let whole = catalog.read_v2(None, &all, ReadAt::Local, within(20.0)).await.unwrap();
    let expected: Vec<_> = (0..PARTS * 1000).map(item).collect();
    assert_eq!(whole.data, Data::Items { items: expected.clone(), more: true });

    let (first, mut parts) = catalog.read_parts(None, &all, ReadAt::Local, within(20.0)).await.unwrap();
    // Nobody reads the parts yet, and other requests still work.
    for _ in 0..10 {
        catalog.read_v2(None, &ReadScope::Item(1), ReadAt::Local, within(20.0)).await.unwrap();
    }
    let Data::Items { items: mut got, .. } = first.data else { panic!("{first:?}") };
    while let Some(part) = parts.recv().await {
        let Data::Items { items, .. } = part.unwrap() else { panic!("not items") };
        got.extend(items);
    }
    assert_eq!(got, expected);
}

#[tokio::test]
async fn an_incomplete_list_ends_with_an_error() {
    let replica = FakeReplica::start(1, |request| match request {
        Control(Request::Status) => Reply::status(1, 1, None),
        _ => Reply::Answer(vec![items(0, 1, false), refused_part()]),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&replica]));
    let all = ReadScope::Items(v2::ItemQuery::default());
    let (_, mut parts) = catalog.read_parts(Some(1), &all, ReadAt::Local, within(20.0)).await.unwrap();
    assert_eq!(parts.recv().await, Some(Err(Error::Refused(Refusal::Unavailable("gone".into())))));
    assert_eq!(parts.recv().await, None);
}

fn refused_part() -> v2::Response {
    v2::Response::Refused(Refusal::Unavailable("gone".into()))
}

#[tokio::test]
async fn a_thousand_requests_share_one_connection() {
    let replica = FakeReplica::start(1, |request| match request {
        Control(Request::Status) => Reply::status(1, 1, None),
        Read { scope: ReadScope::Item(n), .. } => {
            Reply::one(v2::Response::Read { revision: n, data: Data::Item(Some(item(n))), last: true })
        }
        other => panic!("{other:?}"),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&replica]));
    let mut reads = JoinSet::new();
    for n in 1..=1000 {
        let catalog = catalog.clone();
        reads.spawn(async move { (n, catalog.read_v2(None, &ReadScope::Item(n), ReadAt::Local, within(20.0)).await) });
    }
    while let Some(read) = reads.join_next().await {
        let (n, answer) = read.unwrap();
        assert_eq!(answer.unwrap().data, Data::Item(Some(item(n))));
    }
}
